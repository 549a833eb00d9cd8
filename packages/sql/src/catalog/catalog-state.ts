/** Applies the command topic's records (XC1 to XC9). */
import type { Actor, Principal } from "@vitrine/core";
import type { SqlType } from "../language/types.ts";
import type { PersistentPlan } from "../planner/plan.ts";
import { type Command, parseCommand, type QueryDefinition, type RebuiltQuery, type ResultStart } from "./command.ts";
import type { SourceDefinition } from "./definitions.ts";
import { advance, type Rebuild, type RebuildEvent } from "./rebuild-phases.ts";

interface Origin {
  readonly sql: string;
  readonly creator: Principal;
}

export interface StoredSource extends Origin {
  readonly definition: SourceDefinition;
  /** The plan of the query that created it, which may have ended since; null if it was declared. */
  readonly plan: PersistentPlan | null;
}

export interface StoredQuery extends Origin {
  readonly definition: QueryDefinition;
  readonly isPaused: boolean;
  /** Its application is retired, and it does not run until a command gives it a new one (XC8). */
  readonly awaitsRestart?: true;
  /** Set from REBUILD until its result is complete. */
  readonly rebuild?: Rebuild;
}

export interface StoredType extends Origin {
  readonly type: SqlType;
}

/** The last command with one of ksqlDB's command ids, such as `stream/ORDERS/create`. */
export interface CommandRecord {
  readonly commandId: string;
  readonly offset: number;
  readonly message: string;
  readonly creator: Principal;
  readonly queryId: string | null;
}

/** What the last query that created a topic's stream or table has left there. It may have ended since. */
interface LastResults {
  readonly sink: SourceDefinition;
  /** No query has written any of them outside a transaction (XB17). */
  readonly areTransactional: boolean;
}

type Summary = readonly [commandId: string, message: string, queryId?: string];

const CONTROL_MESSAGES = { terminate: "terminated", pause: "paused", resume: "resumed" };

export class CatalogState {
  readonly sources = new Map<string, StoredSource>();
  readonly queries = new Map<string, StoredQuery>();
  readonly types = new Map<string, StoredType>();
  /** In the order in which they were set, because a property has several spellings. */
  readonly systemProperties = new Map<string, string>();
  readonly commands = new Map<string, CommandRecord>();
  readonly retiredApplicationIds = new Set<string>();
  /** With the user who dropped each, for the audit log. */
  readonly deletedTopicIds = new Map<string, Actor | undefined>();
  /** The topics that any query has written, even one that has ended. */
  readonly writtenTopics = new Set<string>();
  /** By topic. */
  readonly lastResults = new Map<string, LastResults>();
  /** When a command last paused or ended a query that writes each topic. */
  readonly stoppedAtMs = new Map<string, number>();
  /** By application id, the time of the command that gave a query this application. */
  readonly createdAtMs = new Map<string, number>();
  /** By topic, where the results of its last finished rebuild begin (XB9). */
  readonly resultStarts = new Map<string, ResultStart>();
  #revision = 0;
  #readGeneration = 0;
  #isTerminated = false;
  #problem: string | null = null;

  /** What statements are validated against. Commands can be applied to it tentatively. */
  copy(): CatalogState {
    const copy = new CatalogState();
    for (const [name, source] of this.sources) copy.sources.set(name, source);
    for (const [id, query] of this.queries) copy.queries.set(id, query);
    for (const [name, type] of this.types) copy.types.set(name, type);
    for (const [name, value] of this.systemProperties) copy.systemProperties.set(name, value);
    for (const [topicId, actor] of this.deletedTopicIds) copy.deletedTopicIds.set(topicId, actor);
    for (const topic of this.writtenTopics) copy.writtenTopics.add(topic);
    for (const [topic, results] of this.lastResults) copy.lastResults.set(topic, results);
    for (const [topic, start] of this.resultStarts) copy.resultStarts.set(topic, start);
    copy.#revision = this.#revision;
    return copy;
  }

  get revision(): number {
    return this.#revision;
  }

  /** How often the servers were told to discard their copies of tables and the state of push queries (XC9). */
  get readGeneration(): number {
    return this.#readGeneration;
  }

  get isTerminated(): boolean {
    return this.#isTerminated;
  }

  /** Why the catalog has halted (XC3); null if it has not. */
  get problem(): string | null {
    return this.#problem;
  }

  halt(problem: string): void {
    this.#problem ??= problem;
  }

  /** Returns null if the record changed nothing. */
  applyRecord(
    offset: number,
    text: string,
    timestampMs = 0,
  ): { readonly id: string; readonly record: CommandRecord } | null {
    if (this.#problem !== null) return null;
    const command = parseCommand(text);
    if (command === "newer")
      this.halt(`the command at offset ${offset} was written by a newer version of Vitrine; upgrade this server`);
    else if (command === "unreadable")
      this.halt(`the record at offset ${offset} is not a valid command; restore the topic, or use a new service id`);
    else {
      const running = [...this.queries.values()].filter(isRunning);
      const record = this.apply(offset, command);
      for (const { definition } of running)
        if (!isRunning(this.queries.get(definition.id))) this.stoppedAtMs.set(definition.plan.sink.topic, timestampMs);
      for (const { definition } of this.queries.values())
        if (!this.createdAtMs.has(definition.applicationId))
          this.createdAtMs.set(definition.applicationId, timestampMs);
      if (record !== null) return { id: command.id, record };
    }
    return null;
  }

  apply(offset: number, command: Command): CommandRecord | null {
    if (command.revision !== this.#revision || this.#isTerminated) return null;
    this.#revision++;
    const [commandId, message, queryId = null] = this.#change(command);
    const record = { commandId, offset, message, queryId, creator: command.creator };
    this.commands.set(commandId, record);
    return record;
  }

  /** The running query of CREATE ... AS SELECT. */
  queryThatCreated(name: string): StoredQuery | undefined {
    return this.queries.values().find(({ definition }) => definition.createsSink && definition.plan.sink.name === name);
  }

  queriesThatRead(name: string): StoredQuery[] {
    return [...this.queries.values()].filter(({ definition }) => definition.sources.includes(name));
  }

  queriesThatWrite(name: string): StoredQuery[] {
    return [...this.queries.values()].filter(({ definition }) => definition.plan.sink.name === name);
  }

  /** What DROP ... CASCADE removes, starting with the source itself (XC6). */
  cascadeOf(name: string): { readonly sources: readonly string[]; readonly queries: readonly StoredQuery[] } {
    const sources = new Set([name]);
    const queries = new Set<StoredQuery>();
    for (const source of sources)
      for (const query of [...this.queriesThatWrite(source), ...this.queriesThatRead(source)]) {
        queries.add(query);
        if (query.definition.createsSink) sources.add(query.definition.plan.sink.name);
      }
    return { sources: [...sources], queries: [...queries] };
  }

  #change({ change, sql, creator, actor }: Command): Summary {
    switch (change.kind) {
      case "create":
      case "alter": {
        const { source: definition } = change;
        const altered = change.kind === "alter" ? this.sources.get(definition.name) : undefined;
        this.sources.set(definition.name, { sql, creator, plan: null, ...altered, definition });
        const noun = definition.kind === "STREAM" ? "Stream" : "Table";
        return [commandIdOf(definition, change.kind), `${noun} ${change.kind === "alter" ? "altered" : "created"}`];
      }
      case "query": {
        const { id, plan, createsSink } = change.query;
        const replaced = this.queries.get(id);
        const { applicationId, latestTopics } =
          replaced && !replaced.awaitsRestart ? replaced.definition : change.query;
        if (createsSink)
          this.#endStopped((other) => other.id !== id && other.createsSink && other.plan.sink.name === plan.sink.name);
        const definition = { ...change.query, applicationId, latestTopics };
        const { resultStart } = change;
        // A stored command of release 0.5.0 can start a waiting query without recording where its results begin.
        const rebuild = replaced?.awaitsRestart && resultStart === undefined ? undefined : replaced?.rebuild;
        const isPaused = replaced?.isPaused ?? false;
        this.queries.set(id, { definition, sql, creator, isPaused, ...(rebuild && { rebuild }) });
        if (resultStart !== undefined) this.#advance(id, { kind: "started", start: resultStart });
        this.writtenTopics.add(plan.sink.topic);
        if (createsSink) this.#noteResults(definition, this.lastResults.get(plan.sink.topic)?.areTransactional ?? true);
        if (createsSink) this.sources.set(plan.sink.name, { definition: plan.sink, sql, creator, plan });
        return [commandIdOf(plan.sink, createsSink ? "create" : "insert"), `Created query with ID ${id}`, id];
      }
      case "drop": {
        const [name = ""] = change.sources;
        const kind = this.sources.get(name)?.definition.kind ?? "STREAM";
        for (const source of change.sources) this.sources.delete(source);
        this.#end(change.queries, change.deletedTopicIds, actor);
        this.#endStopped(({ sources, plan }) =>
          [...sources, plan.sink.name].some((used) => change.sources.includes(used)),
        );
        return [commandIdOf({ kind, name }, "drop"), `Dropped ${change.sources.join(", ")}`];
      }
      case "createType":
        this.types.set(change.name, { type: change.type, sql, creator });
        return [`type/${change.name}/create`, `Type ${change.name} created`];
      case "dropType":
        this.types.delete(change.name);
        return [`type/${change.name}/drop`, `Type ${change.name} dropped`];
      case "terminate":
      case "pause":
      case "resume": {
        if (change.discardsReadState) this.#readGeneration++;
        if (change.rebuild !== undefined) return this.#beginRebuild(change.rebuild.queries, change.rebuild.sinceMs);
        if (change.rebuildStep !== undefined) return this.#advance(change.rebuildStep.query, change.rebuildStep);
        if (change.kind === "terminate" && change.isRestart) return this.#stop(change.queries);
        if (change.kind === "terminate") this.#end(change.queries, []);
        for (const id of change.queries) {
          const query = this.queries.get(id);
          if (query !== undefined) this.queries.set(id, { ...query, isPaused: change.kind === "pause" });
        }
        const message = `${change.isAll ? "Queries" : "Query"} ${CONTROL_MESSAGES[change.kind]}`;
        return [`${change.kind}/${change.isAll ? "ALL" : change.queries.join(",")}/execute`, message];
      }
      case "alterSystem":
        this.systemProperties.delete(change.name);
        this.systemProperties.set(change.name, change.value);
        return [`cluster/${change.name}/alter`, `Property ${change.name} set to ${change.value}`];
      case "terminateCluster":
        this.#end([...this.queries.keys()], change.deletedTopicIds, actor);
        this.#isTerminated = true;
        return ["cluster/ALL/terminate", "Cluster terminated"];
    }
  }

  #stop(queryIds: readonly string[]): Summary {
    for (const id of queryIds) {
      const query = this.queries.get(id);
      if (query === undefined) continue;
      this.retiredApplicationIds.add(query.definition.applicationId);
      const { rebuild: _, ...stopped } = query;
      this.queries.set(id, { ...stopped, awaitsRestart: true });
    }
    return ["terminate/ALL/execute", "Queries stopped for a restart"];
  }

  /** The new definitions apply at once, so that later statements are validated against them (XB1). */
  #beginRebuild(rebuilt: readonly RebuiltQuery[], sinceMs: number): Summary {
    const ids = rebuilt.map(({ definition }) => definition.id);
    const [first = ""] = ids;
    const created = this.queries.has(first) ? undefined : rebuilt[0];
    this.#stop(ids);
    // A new query that replaces the results of an earlier one (XC27).
    if (created !== undefined) this.queries.set(first, { ...created, isPaused: false, awaitsRestart: true });
    const rebuild = { id: this.#revision, sinceMs, phase: "waiting" } as const;
    for (const { definition: next, sql, creator } of rebuilt) {
      const { id, plan } = next;
      const query = this.queries.get(id);
      if (query === undefined) continue;
      const definition = { ...next, applicationId: query.definition.applicationId };
      this.queries.set(id, { ...query, definition, sql, creator, rebuild });
      this.sources.set(plan.sink.name, { definition: plan.sink, sql, creator, plan });
    }
    if (created !== undefined)
      return [commandIdOf(created.definition.plan.sink, "create"), `Created query with ID ${first}`, first];
    return [`rebuild/${first}/execute`, `Rebuilding ${ids.join(", ")}; SHOW QUERIES shows the progress`, first];
  }

  #advance(id: string, event: RebuildEvent): Summary {
    const stored = this.queries.get(id);
    if (stored?.rebuild !== undefined) {
      const { rebuild: before, ...query } = stored;
      const rebuild = advance(before, event);
      this.queries.set(id, { ...query, ...(rebuild && { rebuild }) });
      if (rebuild === null && "start" in before) this.resultStarts.set(query.definition.plan.sink.topic, before.start);
      if (rebuild === null) this.#noteResults(query.definition, true);
    }
    return [`rebuild/${id}/execute`, event.kind === "finished" ? `Rebuilt ${id}` : `Rebuilding ${id}`, id];
  }

  #noteResults({ plan: { sink }, properties }: QueryDefinition, wereTransactional: boolean): void {
    const [, guarantee = ""] = properties.findLast(([name]) => name.endsWith("processing.guarantee")) ?? [];
    const areTransactional = wereTransactional && guarantee.toLowerCase().includes("exactly_once");
    this.lastResults.set(sink.topic, { sink, areTransactional });
  }

  /** A stored command of release 0.5.0 may take the source or sink of a query that awaits a restart (XC8). */
  #endStopped(isAffected: (definition: QueryDefinition) => boolean): void {
    for (const [id, { definition, awaitsRestart }] of this.queries)
      if (awaitsRestart && isAffected(definition)) this.queries.delete(id);
  }

  #end(queryIds: readonly string[], deletedTopicIds: readonly string[], actor?: Actor): void {
    for (const id of queryIds) {
      const query = this.queries.get(id);
      if (query !== undefined) this.retiredApplicationIds.add(query.definition.applicationId);
      this.queries.delete(id);
    }
    for (const topicId of deletedTopicIds) this.deletedTopicIds.set(topicId, actor);
  }
}

const isRunning = (query: StoredQuery | undefined) => query !== undefined && !query.isPaused && !query.awaitsRestart;

function commandIdOf({ kind, name }: Pick<SourceDefinition, "kind" | "name">, action: string): string {
  return `${kind.toLowerCase()}/${name}/${action}`;
}
