/** Persistent queries beside the equivalent topologies of application.ts. */
import { heapGrowthFlags } from "../../../apps/server/src/supervisor/heap-flags.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";
import { cpuSecondsOf } from "../cpu-seconds.ts";
import { median } from "../percentiles.ts";
import { type BenchOptions, type BenchRow, rounded } from "../result.ts";
import { Instance } from "../streams/instance.ts";
import { COMMIT_INTERVAL_MS, type Stage } from "../streams/set-up.ts";
import { runSql } from "./sql-requests.ts";

export interface Query {
  /** For `--only`. */
  readonly name: string;
  readonly title: string;
  readonly topology: string;
  readonly kind: "STREAM" | "TABLE";
  readonly select: string;
  readonly readsCustomers?: boolean;
}

export const QUERIES: readonly Query[] = [
  {
    name: "filter",
    title: "filter",
    topology: "json-filter",
    kind: "STREAM",
    select: "SELECT customer, item, quantity, price FROM orders WHERE quantity > 5",
  },
  {
    name: "window",
    title: "count and sum per minute",
    topology: "json-window",
    kind: "TABLE",
    select: `SELECT customer, COUNT(*) AS orders, SUM(quantity) AS units FROM orders
      WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 10 SECONDS) GROUP BY customer`,
  },
  {
    name: "table-join",
    title: "stream-table join",
    topology: "json-join",
    kind: "STREAM",
    select: "SELECT o.customer, item, quantity, name, region FROM orders o JOIN customers c ON o.customer = c.id",
    readsCustomers: true,
  },
];

export const ROUNDS = 3;
export const GUARANTEE = "exactly_once_v2";
/** The library's default, which application.ts uses. */
const CACHE_BYTES = 10 * 1024 * 1024;
const SETTINGS = `SET 'auto.offset.reset' = 'earliest'; SET 'processing.guarantee' = '${GUARANTEE}';
  SET 'commit.interval.ms' = '${COMMIT_INTERVAL_MS[GUARANTEE]}'; SET 'statestore.cache.max.bytes' = '${CACHE_BYTES}';`;

/** A process that runs one application at a time. */
interface Side extends Pick<Instance, "checkAlive" | "cpuSeconds"> {
  /** Starts writing to the topic `ID-out`, and returns the consumer group. */
  start(id: string): Promise<string>;
  close(id: string): Promise<unknown>;
}

export async function compare(stage: Stage, query: Query, inputs: number, options: BenchOptions): Promise<BenchRow> {
  const service = childrenOf(stage.server.ready.pid).find(({ command }) => /\bsql-main\b/.test(command));
  if (service === undefined) throw new Error("the SQL service's process was not found");
  const [node, ...program] = stage.node;
  const heapFlags = service.command.split(" ").filter((word) => word.startsWith("--"));
  const args = stage.argsOf(query.name, { topology: query.topology, guarantee: GUARANTEE });
  await using instance = new Instance([node!, ...heapFlags, ...heapGrowthFlags(), ...program, ...args]);
  const results = (name: string, side: Side) => ({ name, side, rates: [0], cpuUs: [0], digest: "" });
  const sql = results("sql", sqlSide(stage, query, service.pid));
  const written = results("written", writtenSide(instance));
  for (let round = 0; round <= (options.repeat ?? ROUNDS); round++)
    for (const result of [sql, written]) {
      const id = `${query.name}-${result.name}${round}`;
      const { rate, cpuUs } = await measure(stage, result.side, id, inputs);
      options.log(`  ${id}: ${rounded(rate)} records/s, ${rounded(cpuUs)} µs of CPU each`);
      result.rates[round] = rate;
      result.cpuUs[round] = cpuUs;
      if (round === 0) result.digest = await stage.cluster.digest(`${id}-out`, query.kind === "TABLE");
    }
  options.log(`  outputs: ${sql.digest}; hand-written: ${written.digest}`);
  const warm = (values: readonly number[]) => median(values.slice(1));
  const figures = {
    "records/s": rounded(warm(sql.rates)),
    "hand-written records/s": rounded(warm(written.rates)),
    "rate ratio": rounded(warm(sql.rates) / warm(written.rates)),
    "CPU µs/record": `${rounded(warm(sql.cpuUs))} / ${rounded(warm(written.cpuUs))}`,
    wrong: Number(sql.digest !== written.digest || sql.digest.startsWith("0 ")),
  };
  return { shape: query.title, figures };
}

/** Both sides are timed from outside, by their committed offsets, so that neither includes its start-up. */
async function measure({ cluster }: Stage, side: Side, id: string, inputs: number) {
  await cluster.createTopic(`${id}-out`);
  const sample = (consumed: number) => ({ consumed, timeMs: performance.now(), cpuSeconds: side.cpuSeconds });
  // A small input may be done at the first commit.
  let first = sample(0);
  await cluster.untilCommitted(side, await side.start(id), inputs, (consumed) => {
    if (first.consumed === 0 && consumed > 0 && consumed < inputs) first = sample(consumed);
  });
  const last = sample(inputs);
  await side.close(id);
  const records = last.consumed - first.consumed;
  return {
    rate: (records * 1000) / (last.timeMs - first.timeMs),
    cpuUs: ((last.cpuSeconds - first.cpuSeconds) * 1e6) / records,
  };
}

function sqlSide({ server }: Stage, { kind, select }: Query, pid: number): Side {
  return {
    get cpuSeconds() {
      return cpuSecondsOf(pid) ?? 0;
    },
    checkAlive() {
      if (cpuSecondsOf(pid) === null) throw new Error("the SQL service has exited");
      return true;
    },
    async start(id) {
      await runSql(server, `${SETTINGS} CREATE ${kind} result WITH (KAFKA_TOPIC = '${id}-out') AS ${select}`);
      const { queries } = await server.json<{ queries: { application_id: string }[] }>("/sql/catalog");
      return queries[0]!.application_id;
    },
    close: () => runSql(server, `DROP ${kind} result`),
  };
}

function writtenSide(instance: Instance): Side {
  return {
    get cpuSeconds() {
      return instance.cpuSeconds;
    },
    checkAlive: () => instance.checkAlive(),
    start: (id) => instance.start(id).then(() => id),
    close: (id) => instance.close(id),
  };
}
