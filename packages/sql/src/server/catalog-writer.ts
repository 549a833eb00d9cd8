/** Validates a change against the current catalog, performs its side effects and appends its command (XC1, XC11). */
import { randomUUID } from "node:crypto";
import { type Actor, errorMessageOf } from "@vitrine/core";
import { actingFor } from "@vitrine/kafka-client/engine";
import { actorHeaders } from "@vitrine/http-server";
import { Admin, Backoff, findTopic, startPositions } from "@vitrine/kafka-client";
import type { CommandRecord } from "../catalog/catalog-state.ts";
import { type Change, type Command, COMMAND_VERSION } from "../catalog/command.ts";
import { deleteSubjects, registerSchemas, type RegistryAccess } from "../formats/registry-access.ts";
import { SqlError } from "../language/errors.ts";
import { completingRebuild, startingAtRebuiltResults } from "../rebuild/complete-draft.ts";
import { replacingEarlierResults } from "../rebuild/earlier-results.ts";
import { auditedChanges } from "./audit.ts";
import { subjectsOf } from "./authorization.ts";
import { creatorOf } from "./caller.ts";
import type { Cleanup } from "./cleanup.ts";
import { type CommandLog, encodeCommand } from "./command-log.ts";
import { withDefaultGuarantee } from "./default-guarantee.ts";
import { CATALOG_TIMEOUT_MS, WAITING_CHANGES_MAX } from "./limits.ts";
import type { ApplicationHost } from "./query-application.ts";
import { retainingOldResults } from "./result-retention.ts";
import type { StatementResult } from "./results.ts";
import type { Draft, Prepared, StatementContext } from "./statement-context.ts";
import type { Supervisor } from "./supervisor.ts";
import { keepingTableRows } from "./table-retention.ts";
import { withJoinKeyAdvice } from "./join-keys.ts";

const REVISIONS = [
  withDefaultGuarantee,
  retainingOldResults,
  withJoinKeyAdvice,
  keepingTableRows,
  replacingEarlierResults,
  completingRebuild,
  startingAtRebuiltResults,
];

export function commandOf(change: Change, sql: string, { state, session }: StatementContext): Command {
  const creator = creatorOf(session.caller);
  const actor = "deletedTopicIds" in change && session.actor && { actor: session.actor };
  return { version: COMMAND_VERSION, id: randomUUID(), revision: state.revision, sql, creator, ...actor, change };
}

export class CatalogWriter {
  readonly #host: ApplicationHost;
  readonly #admin: Admin;
  readonly #commands: CommandLog;
  readonly #supervisor: Supervisor;
  readonly #cleanup: Cleanup;
  /** One change at a time, so that this server's statements do not conflict with each other. */
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(host: ApplicationHost, commands: CommandLog, supervisor: Supervisor, cleanup: Cleanup) {
    this.#host = host;
    this.#admin = new Admin(host.engine);
    this.#commands = commands;
    this.#supervisor = supervisor;
    this.#cleanup = cleanup;
  }

  change(
    sql: string,
    contextOf: () => StatementContext,
    prepare: (context: StatementContext) => Prepared | Promise<Prepared>,
  ): Promise<StatementResult> {
    if (this.#waiting >= WAITING_CHANGES_MAX)
      throw new SqlError(
        `${WAITING_CHANGES_MAX} statements are already waiting; retry later`,
        undefined,
        "tooManyRequests",
      );
    this.#waiting++;
    const result = this.#last.then(() => this.#change(sql, contextOf, prepare)).finally(() => this.#waiting--);
    this.#last = result.catch(() => undefined);
    return result;
  }

  async #change(
    sql: string,
    contextOf: () => StatementContext,
    prepare: (context: StatementContext) => Prepared | Promise<Prepared>,
  ): Promise<StatementResult> {
    const backoff = new Backoff({ timeoutMs: CATALOG_TIMEOUT_MS });
    do {
      await this.#commands.sync();
      const current = contextOf();
      this.#checkWritable(current);
      // The catalog may advance while the statement is validated, and the command must name what it has seen.
      const context = { ...current, state: current.state.copy() };
      const prepared = await prepare(context);
      if ("unchanged" in prepared) return { kind: "unchanged", message: prepared.unchanged, warnings: [] };
      let draft: Draft = prepared;
      // A transfer or a restart stores an existing query as it is.
      if (draft.creator === undefined) for (const revise of REVISIONS) draft = await revise(draft, context, sql);
      const command = { ...commandOf(draft.change, sql, context), ...(draft.creator && { creator: draft.creator }) };
      // The topic is never shortened, and any user may send TERMINATE ALL.
      const { change } = draft;
      const isEmpty =
        "isAll" in change && change.queries.length === 0 && !change.discardsReadState && !change.rebuildStep;
      const { actor } = context.session;
      const record = isEmpty ? context.state.apply(-1, command) : await this.#write(command, draft, actor);
      if (record === null) continue;
      const changes = auditedChanges(draft.change, context.state, draft.creator);
      if (changes.length > 0 || isEmpty) actingFor(this.#host.engine, actor).noteAction("alter-sql", changes);
      const { commandId, offset: sequenceNumber, message, queryId } = record;
      const warnings = [...(draft.warnings ?? []), ...(await this.#finish(draft, actor))];
      return { kind: "command", commandId, sequenceNumber, status: "SUCCESS", message, queryId, warnings };
    } while (await backoff.wait(Math.random() * 20));
    throw new SqlError("other servers keep changing the catalog; retry later", undefined, "notReady");
  }

  #checkWritable({ state, session: { signal } }: StatementContext): void {
    // The statement may have waited behind others.
    if (signal.reason instanceof SqlError && signal.reason.code === "unauthorized") throw signal.reason;
    if (state.problem !== null) throw new SqlError(this.#commands.problem!, undefined, "serverError");
    if (state.isTerminated) throw new SqlError("the SQL cluster is being terminated", undefined, "shuttingDown");
    if (this.#host.engine.isReadOnly)
      throw new SqlError("the cluster is attached read-only, so only queries can run", undefined, "forbidden");
  }

  async #write(command: Command, draft: Draft, actor?: Actor): Promise<CommandRecord | null> {
    const { newTopic, unlimited, registered, startOffsets = [] } = draft;
    const value = encodeCommand(command);
    if (registered !== undefined && subjectsOf(registered).length > 0) {
      if (newTopic !== undefined) await this.#admin.createTopic(newTopic, { validateOnly: true });
      await registerSchemas(this.#registryFor(actor), registered, command.change.kind === "query");
    }
    for (const { definition } of ("rebuild" in command.change && command.change.rebuild?.queries) || [])
      await registerSchemas(this.#registryFor(actor), definition.plan.sink, true);
    const admin = new Admin(actingFor(this.#host.engine, actor));
    // If another client was faster, its topic must be validated like any existing one.
    if (newTopic !== undefined && !(await admin.createTopic(newTopic))) return null;
    if (unlimited !== undefined) await admin.alterTopicConfigs(unlimited.topic, unlimited.changes);
    if (command.change.kind !== "query") return this.#commands.append(command, value);
    const { applicationId, latestTopics } = command.change.query;
    const offsets = [...startOffsets, ...(await this.#endOffsets(latestTopics))].flatMap(([topic, starts]) =>
      starts.map((offset, partition) => ({ topic, partition, offset, leaderEpoch: -1, metadata: "" })),
    );
    if (offsets.length === 0) return this.#commands.append(command, value);
    await this.#admin.alterOffsets(applicationId, offsets);
    const record = await this.#commands.append(command, value);
    // If this fails, the unused offsets expire.
    if (record === null) await this.#admin.deleteGroup(applicationId).catch(() => undefined);
    return record;
  }

  #registryFor(actor: Actor | undefined): RegistryAccess {
    const { registry } = this.#host;
    return registry && { ...registry, headers: actorHeaders(actor) };
  }

  #endOffsets(topics: readonly string[]): Promise<(readonly [topic: string, ends: number[]])[]> {
    const { engine } = this.#host;
    const deadline = performance.now() + CATALOG_TIMEOUT_MS;
    const endsOf = async (name: string) => {
      const topic = await findTopic(engine, name);
      const partitions = topic.partitions.map(({ partition }) => partition);
      const query = { topic, partitions, start: { from: "latest" }, isolation: "committed", deadline } as const;
      const ends = await startPositions(engine, query);
      return [name, partitions.map((partition) => ends.get(partition)!.offset)] as const;
    };
    return Promise.all(topics.map(endsOf));
  }

  /** The command is applied, so failures are only warnings. */
  async #finish({ deleted = [] }: Draft, actor?: Actor): Promise<string[]> {
    await this.#supervisor.settled();
    // Records that the caller writes next are not part of a new query's backlog.
    await this.#supervisor.backlogs.checked(this.#commands.state.queries.values());
    const warnings: string[] = [];
    const warn = (what: string) => (error: unknown) => warnings.push(`cannot delete ${what}: ${errorMessageOf(error)}`);
    if (deleted.length > 0) await this.#cleanup.deleteDroppedTopics(this.#commands.state).catch(warn("the topic yet"));
    for (const layout of deleted) {
      const { topic } = layout;
      if (this.#host.engine.topic(topic)?.hasSubstituteId) await this.#admin.deleteTopic(topic).catch(warn(topic));
      if (subjectsOf(layout).length > 0)
        await deleteSubjects(this.#registryFor(actor), layout).catch(warn(`the schemas of topic ${topic}`));
    }
    return warnings;
  }
}
