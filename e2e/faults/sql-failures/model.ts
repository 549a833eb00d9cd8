/** The queries of the failure test, and a plain model of their results. A row is its values, joined by spaces. */
import { eventOf, receiptOf, WINDOW_MS } from "../streams-failures/workload.ts";

export const TOPIC_PREFIX = "shop";

/** A double can hold neither. */
const LARGE_UNITS = 2n ** 53n + 1n;
const BASE_CENTS = 1234567890123456789n;
/** Only the first events have large units, so that no sum overflows. */
const LARGE_IDS = 100;

/** The grace periods outlast any run, because a broker failure delays the load's partitions unevenly. */
export const QUERIES = `
  CREATE STREAM IF NOT EXISTS events (k STRING KEY, id INT, user STRING, amount INT)
    WITH (KAFKA_TOPIC = '${TOPIC_PREFIX}.events', VALUE_FORMAT = 'JSON');
  CREATE STREAM IF NOT EXISTS receipts (k STRING KEY, receipt STRING)
    WITH (KAFKA_TOPIC = '${TOPIC_PREFIX}.receipts', VALUE_FORMAT = 'JSON', WRAP_SINGLE_VALUE = false);
  CREATE STREAM IF NOT EXISTS paid AS
    SELECT k, id, user, CASE WHEN id < ${LARGE_IDS} THEN ${LARGE_UNITS} ELSE CAST(amount AS BIGINT) END AS units,
      CAST(${decimalOf(BASE_CENTS)} + amount * 0.01 AS DECIMAL(30, 2)) AS price
    FROM events WHERE id % 5 <> 0;
  CREATE TABLE IF NOT EXISTS windows AS
    SELECT user, AS_VALUE(user) AS name, WINDOWSTART AS start_ms, COUNT(*) AS n, SUM(units) AS units, SUM(price) AS price
    FROM paid WINDOW TUMBLING (SIZE ${WINDOW_MS} MILLISECONDS, GRACE PERIOD 1 DAY) GROUP BY user;
  CREATE STREAM IF NOT EXISTS joined AS
    SELECT p.id, AS_VALUE(p.id) AS event_id, price, receipt
    FROM paid p JOIN receipts r WITHIN 10 MILLISECONDS GRACE PERIOD 1 DAY ON p.id = CAST(r.k AS INT);
  SET 'statestore.cache.max.bytes' = '0';
  CREATE TABLE IF NOT EXISTS totals AS
    SELECT user, COLLECT_LIST(id)[-1] AS last_id, COUNT(*) AS n, SUM(units) AS units, SUM(price) AS price
    FROM paid GROUP BY user;`;

export const LATE_QUERY = "CREATE STREAM IF NOT EXISTS copied AS SELECT * FROM joined";

/** The topics of the queries. */
export const SINKS = ["PAID", "WINDOWS", "JOINED", "TOTALS", "COPIED"] as const;
export type Results = ReadonlyMap<(typeof SINKS)[number], readonly string[]>;

/** Numbers become strings with the digits of the text. */
export function parseExactly(json: string): unknown {
  return JSON.parse(json, (_key, value: unknown, context?: { source: string }) =>
    typeof value === "number" ? context!.source : value,
  );
}

export const rowOf = (json: string): string => Object.values(parseExactly(json) as object).join(" ");

function decimalOf(cents: bigint): string {
  return `${cents / 100n}.${String(cents % 100n).padStart(2, "0")}`;
}

const userOf = (id: number) => eventOf(id).user;
const unitsOf = (id: number) => (id < LARGE_IDS ? LARGE_UNITS : BigInt(eventOf(id).amount));
const centsOf = (id: number) => BASE_CENTS + BigInt(eventOf(id).amount);

/** The count and the two sums after each of the events. */
function runningSums(ids: readonly number[]): string[] {
  let [units, cents] = [0n, 0n];
  return ids.map((id, at) => `${at + 1} ${(units += unitsOf(id))} ${decimalOf((cents += centsOf(id)))}`);
}

export class Model {
  /** The final rows: user, count, units and price. */
  readonly totals: readonly string[];
  /** The final rows: user, window start, count, units and price. */
  readonly windows: readonly string[];
  readonly #ids: readonly number[];

  constructor({ eventCount, startMs }: { readonly eventCount: number; readonly startMs: number }) {
    const ids = Array.from({ length: eventCount }, (_, id) => id).filter((id) => id % 5 !== 0);
    const sumsBy = (keyOf: (id: number) => string) =>
      Array.from(Map.groupBy(ids, keyOf), ([key, own]) => `${key} ${runningSums(own).at(-1)}`);
    this.#ids = ids;
    this.totals = sumsBy(userOf);
    this.windows = sumsBy((id) => `${userOf(id)} ${startMs + id - ((startMs + id) % WINDOW_MS)}`);
  }

  problemsOf(results: Results): string[] {
    const paid = this.#ids.map((id) => `${id} ${userOf(id)} ${unitsOf(id)} ${decimalOf(centsOf(id))}`);
    const joined = this.#ids.map((id) => `${id} ${decimalOf(centsOf(id))} ${receiptOf(id)}`);
    return [
      ...differences("PAID", results.get("PAID")!, paid),
      ...differences("JOINED", results.get("JOINED")!, joined),
      ...differences("COPIED", results.get("COPIED")!, joined),
      ...this.#totalProblems(results.get("TOTALS")!),
      ...this.#windowProblems(results.get("WINDOWS")!),
    ];
  }

  /** Without a cache, each event has one update. Partitions may interleave in any order, which `last_id` reveals. */
  #totalProblems(updates: readonly string[]): string[] {
    const ids = updates.map((row) => Number.parseInt(row));
    const expected = [...Map.groupBy(ids, userOf).values()].flatMap((own) =>
      runningSums(own).map((sums, at) => `${own[at]} ${sums}`),
    );
    return [
      ...differences("the events of TOTALS", ids.map(String), this.#ids.map(String)),
      ...differences("TOTALS", updates, expected),
    ];
  }

  /** The cache omits updates, but never repeats or reorders them. */
  #windowProblems(updates: readonly string[]): string[] {
    const windows = [...Map.groupBy(updates, (row) => row.split(" ", 2).join(" ")).values()];
    const countOf = (row = "") => Number(row.split(" ")[2] ?? 0);
    const unordered = windows.filter((rows) => rows.some((row, at) => countOf(row) <= countOf(rows[at - 1])));
    const finals = windows.map((rows) => rows.at(-1)!);
    return [
      ...unordered.map((rows) => `WINDOWS has counts that do not increase: ${rows.join(", ")}`),
      ...differences("WINDOWS", finals, this.windows),
    ];
  }
}

const DIFFERENCES_MAX = 5;

/** Compares without regard to order. */
export function differences(what: string, actual: Iterable<string>, expected: readonly string[]): string[] {
  const surplus = new Map<string, number>();
  for (const row of actual) surplus.set(row, (surplus.get(row) ?? 0) + 1);
  for (const row of expected) surplus.set(row, (surplus.get(row) ?? 0) - 1);
  return [...surplus]
    .filter(([, count]) => count !== 0)
    .slice(0, DIFFERENCES_MAX)
    .map(([row, count]) => `${what}: ${Math.abs(count)} ${count > 0 ? "extra" : "missing"} of "${row}"`);
}
