/** The SQL servers of a failure test, which share one service id. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Admin } from "@vitrine/kafka-client";
import type { StreamsMetrics } from "@vitrine/streams";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { residentBytes } from "../../fixtures/system/process-memory.ts";
import { post } from "../../fixtures/http/sql-client.ts";
import { type SqlServerProcess, startSqlServer } from "../../fixtures/http/sql-server.ts";
import { PARTITIONS } from "../streams-failures/workload.ts";

const SERVICE_ID = "failures";
export const COMMAND_TOPIC = `_vitrine-sql-${SERVICE_ID}-commands`;
const WAIT_MS = 120_000;
/** A takeover waits this long. With less, a server on a starved machine loses its transactions before it commits. */
const FAILURE_TIMEOUT_MS = 15_000;
const OUTPUT_CHARS_MAX = 3_000;

const PROPERTIES = `
  ksql.service.id=${SERVICE_ID}
  ksql.streams.processing.guarantee=exactly_once_v2
  ksql.streams.auto.offset.reset=earliest
  ksql.streams.replication.factor=3
  ksql.streams.commit.interval.ms=300
  ksql.streams.session.timeout.ms=${FAILURE_TIMEOUT_MS}
  ksql.streams.transaction.timeout.ms=${FAILURE_TIMEOUT_MS}
`;

interface Query {
  readonly id: string;
  readonly error: unknown;
  readonly application_id: string;
  readonly metrics: StreamsMetrics | null;
}

type Name = "a" | "b";

export class Servers {
  readonly #admin: Admin;
  readonly #directory = mkdtempSync(join(tmpdir(), "sql-failures-"));
  readonly #config = join(this.#directory, "server.properties");
  readonly #running = new Map<Name, SqlServerProcess>();
  #lastState = "";

  /** `overrides` are lines of the properties file. */
  constructor(admin: Admin, bootstrapServers: string, overrides = "") {
    this.#admin = admin;
    writeFileSync(this.#config, `${PROPERTIES}${overrides}bootstrap.servers=${bootstrapServers}\n`);
  }

  /** It changes with each start. */
  urlOf(name: Name): string {
    return this.#running.get(name)!.url;
  }

  async start(name: Name): Promise<void> {
    const args = ["--config", this.#config, "--state-dir", join(this.#directory, name)];
    this.#running.set(name, await startSqlServer(args));
  }

  async kill(name: Name): Promise<void> {
    await this.#running.get(name)!.kill();
    this.#running.delete(name);
  }

  deleteState(name: Name): void {
    rmSync(join(this.#directory, name), { recursive: true });
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#running.keys(), (name) => this.kill(name)));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Resends the script after a 503, as a client would, so it must be idempotent. Any other error is a failure. */
  async run(name: Name, script: string): Promise<string> {
    const { status, text } = await this.until(`a response to ${script}`, async () => {
      const response = await post({ fetch }, `${this.urlOf(name)}/sql`, script);
      if (response.status === 503) throw new Error(await response.text());
      return { status: response.status, text: await response.text() };
    });
    if (status !== 200) throw new Error(`${script} failed with ${status}: ${text}`);
    return text;
  }

  /** Each query, as each running server reports it. */
  queries(): Promise<(Query & { readonly server: Name })[]> {
    const of = async (server: Name) => (await queriesAt(this.urlOf(server))).map((query) => ({ ...query, server }));
    return this.until("the catalogs", async () => (await Promise.all(this.#running.keys().map(of))).flat());
  }

  /** The end of what each running server printed. */
  outputs(): string[] {
    return Array.from(this.#running, ([name, { output }]) => `${name}: ${output.slice(-OUTPUT_CHARS_MAX)}`);
  }

  /** The resident memory of each server, where the system reports it. */
  describeMemory(): string {
    const known = [...this.#running].filter(([, { pid }]) => existsSync(`/proc/${pid}`));
    const sizes = known.map(([name, { pid }]) => `${name} ${Math.round(residentBytes(pid) / 2 ** 20)} MiB`);
    return sizes.toSorted().join(", ");
  }

  /** Waits until every running server has tasks of every query, and every task has committed more input. */
  async untilSharing(queryCount: number): Promise<void> {
    const queries = await this.until(`all servers to have tasks of ${queryCount} queries`, async () => {
      const catalogs = await Promise.all(Array.from(this.#running.values(), ({ url }) => queriesAt(url)));
      this.#lastState = catalogs
        .flat()
        .map(
          (query) =>
            `${query.id}: ${activeTasks(query)
              .map(({ id }) => id)
              .join()} ${JSON.stringify(query.error)}`,
        )
        .join("\n");
      const byId = [...Map.groupBy(catalogs.flat(), ({ id }) => id).values()];
      const isKnown = catalogs.every(({ length }) => length === queryCount);
      return isKnown && byId.every(isShared) ? byId : null;
    });
    await Promise.all(queries.map((instances) => this.#untilCommitted(instances)));
  }

  /** The condition may throw, as a request does while a partition has no leader. A server must not exit. */
  until<T>(what: string, condition: () => T | Promise<T>): Promise<NonNullable<T>> {
    const describe = () => [what, this.#lastState, ...this.outputs()].join("\n");
    return waitFor(condition, { what: describe, timeoutMs: WAIT_MS, everyMs: 200 }, () => {
      if (this.#running.values().some(({ hasExited }) => hasExited))
        throw new Error(`a server exited while waiting for ${describe()}`);
    });
  }

  async #untilCommitted(instances: readonly Query[]): Promise<void> {
    const { id, application_id: group } = instances[0]!;
    const inputCount = instances.flatMap(activeTasks).flatMap(({ inputs }) => inputs).length;
    let first: ReadonlyMap<string, number> | undefined;
    await this.until(`commits by all tasks of ${id}`, async () => {
      const committed = await this.#admin.fetchOffsets(group);
      const offsets = new Map(committed.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]));
      first ??= offsets;
      const stalled = [...offsets].filter(([input, offset]) => offset <= (first!.get(input) ?? 0));
      if (stalled.length > 0) throw new Error(`no new commit for ${stalled.map((at) => at.join("@")).join(", ")}`);
      return offsets.size === inputCount;
    });
  }
}

async function queriesAt(url: string): Promise<readonly Query[]> {
  const response = await fetch(`${url}/sql/catalog`);
  if (!response.ok) throw new Error(await response.text());
  return ((await response.json()) as { queries: Query[] }).queries;
}

function activeTasks({ metrics }: Query) {
  return metrics?.tasks.filter(({ state }) => state === "active") ?? [];
}

/** Each server has tasks, and each task is on exactly one server. */
function isShared(instances: readonly Query[]): boolean {
  if (instances.some((query) => activeTasks(query).length === 0)) return false;
  const ids = instances.flatMap(activeTasks).map(({ id }) => id);
  const taskCount = instances[0]!.metrics!.subtopologies.length * PARTITIONS;
  return ids.length === taskCount && new Set(ids).size === taskCount;
}
