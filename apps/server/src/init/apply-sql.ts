/** Runs the declared SQL statements that have not run yet (IN11 to IN14). */
import type { TopicDetail } from "@vitrine/api";
import { counted } from "@vitrine/core";
import { formatName } from "@vitrine/sql/language";
import { ApiError, type ClusterApi, hasStatus, topicPath } from "../api-client/cluster-api.ts";
import { retrying } from "./init-api.ts";
import { CommandError } from "../api-client/command-error.ts";
import type { Reporter, SqlStep } from "./declared-state.ts";
import { InsertLog } from "./insert-log.ts";
import { LocatedError, startWithoutIt } from "./located-error.ts";
import { sqlIdentity } from "./sql-identity.ts";

type StepOf<Kind extends SqlStep["kind"]> = Extract<SqlStep, { readonly kind: Kind }>;
type Source = Readonly<Record<"name" | "topic", string>>;

/** The fields of ksqlDB's results that are used here. */
interface SqlResult {
  readonly statementText: string;
  readonly warnings: readonly { readonly message: string }[];
  readonly streams?: readonly Source[];
  readonly tables?: readonly Source[];
  readonly sourceDescription?: { readonly statement: string };
  readonly queryDescriptions?: readonly { id: string; statementText: string; sources: string[]; sinks: string[] }[];
}

const reasonOf = ({ message }: Error) => message.replace(/^line \d+:\d+: /, "");

export class SqlRun {
  readonly #api: ClusterApi;
  readonly #steps: readonly SqlStep[];
  readonly #progress: Reporter;
  /** null if no later start needs it. */
  readonly #log: InsertLog | null;
  readonly #targets = new Map<string, TopicDetail>();
  readonly #insertedRows = new Map<string, number>();
  /** The server keeps no session, so these statements precede every step. */
  #session = "SET 'auto.offset.reset' = 'earliest';\n";

  constructor(api: ClusterApi, steps: readonly SqlStep[], progress: Reporter, isEphemeral: boolean) {
    this.#api = api;
    this.#steps = steps;
    this.#progress = progress;
    const hasInserts = steps.some(({ kind }) => kind === "row" || kind === "query");
    this.#log = hasInserts && !isEphemeral ? new InsertLog(api) : null;
  }

  async apply(): Promise<void> {
    for (const step of this.#steps) {
      try {
        if (step === this.#steps[0]) await this.#log?.load();
        await this.#applyStep(step);
      } catch (error) {
        if (!(error instanceof CommandError)) throw error;
        const { line = 0 } = (error instanceof ApiError ? error.problem : {}) as { readonly line?: number };
        const linesBefore = Math.max(0, line - this.#session.split(/\r\n?|\n/).length);
        throw new LocatedError(`${step.prefix}${step.line + linesBefore}`, reasonOf(error));
      }
    }
    for (const [name, count] of this.#insertedRows)
      this.#progress.line(`Inserted ${counted(count, "row")} into ${name}`);
  }

  async #applyStep(step: SqlStep): Promise<void> {
    switch (step.kind) {
      case "session":
        await retrying(() => this.#run(step));
        this.#session += `${step.text};\n`;
        return;
      case "repeatable":
        return retrying(() => this.#run(step));
      case "source":
        return retrying(() => this.#ensureSource(step));
      case "query":
        return retrying(() => this.#ensureQuery(step));
      case "row":
        return this.#insertRow(step);
    }
  }

  async #ensureSource(step: StepOf<"source">): Promise<void> {
    const name = formatName(step.name);
    if ((await this.#findSource(step.name)) === undefined) {
      await this.#run(step);
      return this.#progress.line(`Created ${name} in SQL`);
    }
    const later = this.#steps.slice(this.#steps.indexOf(step) + 1);
    if (later.some((other) => other.kind === "source" && other.name === step.name && other.replaces)) return;
    const [described] = await this.#send(`DESCRIBE \`${step.name.replaceAll("`", "``")}\`;`);
    if (sqlIdentity(described!.sourceDescription!.statement) === step.identity) return;
    // It was replaced by hand since (IN3).
    if (step.wasApplied && !step.replaces) return;
    if (!step.replaces) throw new CommandError(`${name} exists and differs. ${startWithoutIt("drop or replace it")}`);
    try {
      await this.#run(step);
      this.#progress.line(`Replaced ${name} in SQL`);
    } catch (error) {
      if (!hasStatus(error, 400)) throw error;
      if (!step.wasApplied) throw new CommandError(`${reasonOf(error)}. ${startWithoutIt("drop it")}`);
    }
  }

  /** Starts no query beside an earlier version of itself, which would write the same records again (IN14). */
  async #ensureQuery(step: StepOf<"query">): Promise<void> {
    const { key } = await this.#targetOf(step);
    const hasRun = this.#log?.stateOf(key) === "done";
    const [listed] = await this.#send("SHOW QUERIES EXTENDED;");
    const running = listed!
      .queryDescriptions!.filter(
        ({ sinks, statementText }) => sinks.includes(step.name) && /^INSERT\b/i.test(statementText),
      )
      .map((query) => ({ ...query, identity: sqlIdentity(query.statementText) }));
    if (running.filter(({ identity }) => identity === step.identity).length < step.occurrence) {
      // It was terminated since, and would repeat its output.
      if (hasRun) return;
      const earlier = running.find(
        ({ identity, sources }) =>
          sources.some((name) => step.sources.includes(name)) && !this.#steps.some((one) => one.identity === identity),
      );
      const reject = (reason: string) => new CommandError(`${reason}. ${startWithoutIt("terminate that query")}`);
      if (earlier !== undefined) throw reject(`query ${earlier.id} has the same source and target, and differs`);
      try {
        await this.#run(step);
      } catch (error) {
        const taken = hasStatus(error, 400) ? /^query .+ already exists/.exec(reasonOf(error)) : null;
        if (taken === null) throw error;
        throw reject(`${taken[0]}, and differs`);
      }
      this.#progress.line(`Started a query that inserts into ${formatName(step.name)}`);
    }
    if (!hasRun) await this.#log?.finish(key, "done");
  }

  /** IN13. The row is not retried, because a request without a response may have written it. */
  async #insertRow(step: StepOf<"row">): Promise<void> {
    const { key, topic } = await retrying(() => this.#targetOf(step));
    const state = this.#log?.stateOf(key);
    if (state === "done") return;
    if (state === "unconfirmed") {
      await this.#log?.finish(key, "done");
      throw new CommandError(
        `an earlier start was interrupted at this row, and topic ${topic} has grown since. The next start skips the ` +
          "row; if it is missing there, insert it with `vitrine sql`.",
      );
    }
    await this.#log?.begin(key, topic);
    try {
      await this.#run(step);
    } catch (error) {
      if (hasStatus(error, 400)) await this.#log?.finish(key, "failed");
      throw error;
    }
    await this.#log?.finish(key, "done");
    this.#insertedRows.set(step.name, (this.#insertedRows.get(step.name) ?? 0) + 1);
  }

  async #targetOf({ name, identity, occurrence }: StepOf<"row" | "query">) {
    if (!this.#targets.has(name)) {
      const source = await this.#findSource(name);
      if (source === undefined)
        throw new CommandError(`${formatName(name)} is not a stream or table; create it before the INSERT`);
      const found = await this.#api.find<TopicDetail>(topicPath(source.topic));
      if (found === null)
        throw new CommandError(`topic ${source.topic} was deleted. ${startWithoutIt(`drop ${formatName(name)}`)}`);
      this.#targets.set(name, found);
    }
    const topic = this.#targets.get(name)!;
    return { key: `${topic.topic_id} ${identity} ${occurrence}`, topic: topic.name };
  }

  async #findSource(name: string): Promise<Source | undefined> {
    const results = await this.#send("SHOW STREAMS; SHOW TABLES;");
    return results.flatMap(({ streams, tables }) => streams ?? tables ?? []).find((source) => source.name === name);
  }

  async #run(step: SqlStep): Promise<void> {
    const result = (await this.#send(this.#session + step.text)).at(-1);
    if (result?.statementText === step.text) for (const { message } of result.warnings) this.#warn(step, message);
  }

  async #send(sql: string): Promise<SqlResult[]> {
    const lines = (await this.#api.text("POST", "/sql", { json: { sql } })).split("\n");
    return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as SqlResult);
  }

  #warn({ prefix, line }: SqlStep, message: string): void {
    this.#progress.warn(`${prefix}${line}: ${message}`);
  }
}
