/** Seeded queries over a topic with NULLs and times as text. DuckDB has the same times as TIMESTAMPTZ values. */
import { type Random, randomBelow } from "@vitrine/core";
import type { RandomQuery } from "./random-queries.ts";

const EVENTS = 60;
const ROUNDS = 6;
const START_MS = Date.UTC(2026, 1, 28);

export function standardCase(random: Random) {
  const below = (count: number) => randomBelow(random, count);
  const pick = <Item>(...items: Item[]) => items[below(items.length)]!;
  const orNull = <Item>(item: Item) => (below(5) === 0 ? null : item);
  /** There are few instants, so that different spellings of one meet. */
  const time = () => {
    const ms = START_MS + below(12) * 6 * 3_600_000 + pick(0, 0, 0, 500);
    const [zone, minutes] = pick<[string, number]>(["Z", 0], ["", 0], ["+00:00", 0], ["+05:30", 330], ["-08", -480]);
    const local = new Date(ms + minutes * 60_000).toISOString().slice(0, -1).replace("T", pick("T", " "));
    return pick(local, local.replace(/\.?0{2,3}$/, ""), `${local}000`) + zone;
  };
  const rows = Array.from({ length: EVENTS }, (_, id) => ({
    id,
    kind: orNull(pick("Alpha", "ALPS", "beta", "Été", "g_1")),
    size: orNull(below(40) / 4),
    made: orNull(time()),
    done: orNull(time()),
  }));
  const tuples = rows.map((row) => `(${JSON.stringify(Object.values(row)).slice(1, -1).replaceAll('"', "'")})`);
  const setup = [
    "SET TimeZone = 'UTC'",
    "CREATE TABLE events (id BIGINT, kind VARCHAR, size DOUBLE, made TIMESTAMPTZ, done TIMESTAMPTZ)",
    `INSERT INTO events VALUES ${tuples.join(",")}`,
  ];

  const operator = () => pick("=", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM");
  const not = () => pick("", "NOT ");
  const day = () => pick("2026-02-28", "2026-03-01", "2026-03-02");
  const bound = () => pick(`'${time()}'`, `'${day()}'`, `DATE '${day()}'`, `TIMESTAMP '${day()} 06:00:00'`, "done");
  const each = (expression: string) => `SELECT id, ${expression} FROM events ORDER BY id`;
  const grouped = (calls: string) => `SELECT id % 25, ${calls} FROM events GROUP BY 1 ORDER BY 1`;
  const fraction = () => pick(0, 0.25, 0.5, 0.75, 1);
  const round = () => [
    each(`made ${operator()} ${bound()}, NOT (${bound()} ${operator()} made)`),
    each(`made ${not()}BETWEEN ${bound()} AND ${bound()}`),
    each(`made ${not()}IN (${bound()}, ${bound()}${pick("", ", NULL")})`),
    each(`CASE made WHEN '${time()}' THEN 1 WHEN done THEN 2 END, GREATEST(made, done) = made`),
    each(
      `kind ${not()}ILIKE ${pick("'al%'", "'%A'", "'éT_'", "'G!_%' ESCAPE '!'")}, kind ${not()}LIKE 'A%', kind || '!'`,
    ),
    each(
      `CAST(CAST(DATE_TRUNC('${pick("day", "month")}', made) AS DATE) AS STRING), CAST(CAST(made AS DATE) AS STRING)`,
    ),
    each(`EXTRACT(HOUR FROM made), CAST(made AS DATE) - CAST(done AS DATE), MS[made - done]`),
    each(`made ${not()}IN (SELECT done FROM events WHERE id < ${1 + below(6)})`),
    `SELECT id FROM events ORDER BY made ${pick("ASC", "DESC")}, id`,
    `SELECT a.id, b.id FROM events a, events b
     WHERE a.made = b.done AND a.id ${pick("<", "<>", ">=")} b.id ORDER BY 1, 2`,
    `SELECT id, (SELECT COUNT(*) FROM events b WHERE b.made = a.done) FROM events a ORDER BY 1`,
    `SELECT name, COUNT(*) FROM sales s, buyers, events e LEFT JOIN refunds r ON r.sale = e.id
     WHERE buyer = name AND s.units = e.id + ${below(3)} GROUP BY 1 ORDER BY 1`,
    grouped(`SUM(size), AVG(size), SUM(size) FILTER (WHERE kind = 'beta'), ROUND(STDDEV_SAMP(size), 6)`),
    grouped(`MS[MAX(made) - MIN(done)], MAX_BY(kind, -id), MIN_BY(size, id), MAX_BY(made, made) = MAX(made)`),
    grouped(`MEDIAN(size), PERCENTILE_CONT(${fraction()}) WITHIN GROUP (ORDER BY size)`),
    `SELECT PERCENTILE_DISC(${below(101) / 100}) WITHIN GROUP (ORDER BY price), MEDIAN(units) FROM sales`,
  ];
  // DuckDB's difference of times is an interval, and its MAX_BY skips NULL values.
  const queries = Array.from({ length: ROUNDS }, round)
    .flat()
    .map((text): RandomQuery => ({
      ours: text.replaceAll(/MS\[(.*?)\]/g, "$1"),
      duckdb: text.replaceAll(/MS\[(.*?)\]/g, "EPOCH_MS($1)").replaceAll(/(MAX|MIN)_BY/g, "ARG_$1_NULL"),
      isOrdered: true,
    }));
  return { records: rows.map((value) => ({ value })), setup, queries };
}
