/** Runs the declared SQL statements that have not run yet (IN11 to IN14). */
import type { TopicDetail } from "@vitrine/api";
import { counted } from "@vitrine/core";
import { formatName, tokenize } from "@vitrine/sql/language";
import { ApiError, type ClusterApi, hasStatus, topicPath } from "../api-client/cluster-api.ts";
import { retrying } from "./init-api.ts";
import { CommandError } from "../api-client/command-error.ts";
import type { Reporter, SqlStep } from "./declared-state.ts";
import { InsertLog } from "./insert-log.ts";
import { LocatedError } from "./located-error.ts";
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
  /** The streams and tables that are not as the file declares them (IN15). */
  readonly #outdated = new Set<string>();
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
        if (this.#skips(step, error)) continue;
        const { line = 0 } = (error instanceof ApiError ? error.problem : {}) as { readonly line?: number };
        const linesBefore = Math.max(0, line - this.#session.split(/\r\n?|\n/).length);
        throw new LocatedError(`${step.prefix}${step.line + linesBefore}`, reasonOf(error));
      }
    }
    for (const [name, count] of this.#insertedRows)
      this.#progress.line(`Inserted ${counted(count, "row")} into ${name}`);
  }

  /** Whether a rejected statement only warns, because its remedy is a DROP, which needs a running cluster (IN15). */
  #skips(step: SqlStep, error: CommandError): boolean {
    if (!("name" in step) || (error instanceof ApiError && !hasStatus(error, 400, 404))) return false;
    const cause = tokenize(step.text).find(({ kind, value }) => kind !== "string" && this.#outdated.has(value));
    if (cause === undefined) return false;
    this.#warn(step, `${reasonOf(error)}. It was skipped, because ${formatName(cause.value)} is not as declared.`);
    if (step.kind === "source") this.#outdated.add(step.name);
    return true;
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
    this.#outdated.add(step.name);
    if (!step.replaces)
      return this.#warn(step, `${name} exists and differs. It was left unchanged; drop it, or use CREATE OR REPLACE.`);
    try {
      await this.#run(step);
      this.#outdated.delete(step.name);
      this.#progress.line(`Replaced ${name} in SQL`);
    } catch (error) {
      if (!hasStatus(error, 400)) throw error;
      this.#warn(step, `${reasonOf(error)}. ${name} was left unchanged.`);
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
      if (hasRun)
        return this.#warn(
          step,
          "this query was terminated, and is not restarted because it would repeat its output. Run it with " +
            "`vitrine sql`, or remove it from the file.",
        );
      const earlier = running.find(
        ({ identity, sources }) =>
          sources.some((name) => step.sources.includes(name)) && !this.#steps.some((one) => one.identity === identity),
      );
      const keep = (reason: string) =>
        this.#warn(step, `${reason}. It was left unchanged; terminate it to start this one.`);
      if (earlier !== undefined) return keep(`query ${earlier.id} has the same source and target, and differs`);
      try {
        await this.#run(step);
      } catch (error) {
        const taken = hasStatus(error, 400) ? /^query .+ already exists/.exec(reasonOf(error)) : null;
        if (taken === null) throw error;
        return keep(`${taken[0]}, and differs`);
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
      this.#warn(
        step,
        `an earlier start was interrupted at this row. It is not sent again, because topic ${topic} has grown since; ` +
          "if the row is missing there, insert it with `vitrine sql`.",
      );
      return this.#log?.finish(key, "done");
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
      if (found === null) {
        this.#outdated.add(name);
        throw new CommandError(`topic ${source.topic} was deleted; create it, or drop ${formatName(name)}`);
      }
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
