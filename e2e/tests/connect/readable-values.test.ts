/** CN57: generated decimals and times from PostgreSQL reach a file and a copy as PostgreSQL itself prints them. */
import { existsSync, mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { CdcDatabase } from "../../fixtures/connect/cdc-database.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";

const POLL = { timeout: 120_000, interval: 200 };
const ROWS = 150;

const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
const below = (limit: number) => randomBelow(random, limit);
const oneOf = (...texts: readonly string[]) => texts[below(texts.length)]!;
/** Zeros are frequent, because they are the digits that get lost. */
const digits = (count: number) => Array.from({ length: count }, () => oneOf("0", String(below(10)))).join("");
const decimal = (whole: number, places: number) =>
  `${oneOf("", "-")}0${digits(below(whole + 1))}.${digits(below(places + 1))}`;
const clock = () => `${below(24)}:${below(60)}:${below(60)}.${digits(1 + below(6))}`;
/** `time` goes between the day and its era. */
function day(time = ""): string {
  const [year, era] = oneOf(`${1_900 + below(200)}/`, `${1 + below(4_000)}/ BC`, `${1 + below(290_000)}/`).split("/");
  const finite = `${year!.padStart(4, "0")}-${1 + below(12)}-${1 + below(28)}${time}${era}`;
  return below(10) === 0 ? oneOf("infinity", "-infinity") : finite;
}

const COLUMNS = [
  { name: "price", type: "numeric(10, 2)", next: () => decimal(8, 2) },
  { name: "wide", type: "numeric(50, 20)", next: () => decimal(30, 20) },
  { name: "round", type: "numeric(30, 0)", next: () => decimal(28, 0) },
  { name: "free", type: "numeric", next: () => oneOf(decimal(25, 25), decimal(2, 2), "0.000000010") },
  { name: "prices", type: "numeric(30, 3)[]", next: () => `{${decimal(25, 3)},NULL,${decimal(2, 1)}}` },
  { name: "due", type: "date", next: () => day() },
  { name: "days", type: "date[]", next: () => `{${day()},${day()}}` },
  { name: "opens", type: "time", next: () => (below(10) === 0 ? "24:00" : clock()) },
  { name: "placed", type: "timestamp", next: () => day(` ${clock()}`) },
  { name: "coarse", type: "timestamp(3)", next: () => day(` ${clock()}`) },
];

function insertOf(firstId: number): string {
  const cell = ({ next }: (typeof COLUMNS)[number]) => (below(10) === 0 ? "NULL" : `'${next()}'`);
  const rows = Array.from({ length: ROWS }, (_, at) => `(${firstId + at}.50, ${COLUMNS.map(cell).join()})`);
  return `INSERT INTO t VALUES ${rows.join()}`;
}

/** PostgreSQL's JSON has `0044-03-15 BC` where ISO 8601 has `-0043-03-15`, and no sign before a year beyond 9999. */
function withIsoYears(json: string): string {
  return json.replaceAll(/"(\d{4,})(-[^" ]*)( BC)?"/g, (_all, year: string, rest: string, era?: string) => {
    const number = era === undefined ? Number(year) : 1 - Number(year);
    return `"${number < 0 ? "-" : number > 9_999 ? "+" : ""}${String(Math.abs(number)).padStart(4, "0")}${rest}"`;
  });
}

withProgram("postgres", (program) => {
  test("decimals and times are exact with default settings, and explicit modes give Debezium's forms", async () => {
    await using stack = new AsyncDisposableStack();
    const postgres = stack.use(await startPostgres(program));
    const directory = stack.use(mkdtempDisposableSync(join(tmpdir(), "vitrine-readable-")));
    const columns = COLUMNS.map(({ name, type }) => `${name} ${type}`).join();
    const table = `CREATE TABLE t (id numeric(9, 2) PRIMARY KEY, ${columns})`;
    const source = await CdcDatabase.create(
      postgres,
      `${table}; ${insertOf(0)}; CREATE TABLE one (total numeric(4, 2) PRIMARY KEY, due date, placed timestamp)`,
      "INSERT INTO one VALUES (12.50, '2024-03-15', '1970-01-01 00:00:01.000001')",
    );
    const copy = await CdcDatabase.create(postgres, table);
    const urlOf = ({ name }: CdcDatabase) => `postgresql://vitrine@127.0.0.1:${postgres.port}/${name}`;
    const cluster = stack.use(await startCluster({ args: ["--brokers", "1"] }));
    const connect = new ConnectClient(cluster.ready.connect);
    const capture = (name: string, tables: string, settings: Record<string, string> = {}) =>
      connect.create(name, {
        "connector.class": "PostgresConnector",
        "database.hostname": "127.0.0.1",
        "database.port": String(postgres.port),
        "database.user": "vitrine",
        "database.dbname": source.name,
        "topic.prefix": name,
        "slot.name": name,
        "publication.name": name,
        "table.include.list": tables,
        ...settings,
      });
    const archive = async (name: string, topics: string) => {
      const file = join(directory.path, name);
      await connect.create(name, { "connector.class": "FileStreamSink", topics, file, format: "ndjson" });
      const lines = () => (existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : []);
      return () => lines().map((line) => /"after":(\{.*?\}),"source"/.exec(line)?.[1] ?? line);
    };

    await capture("shop", "public.t");
    const archived = await archive("archive", "shop.public.t");
    await connect.create("copy", {
      "connector.class": "JdbcSink",
      "connection.url": urlOf(copy),
      topics: "shop.public.t",
      "table.name.format": "t",
      "insert.mode": "upsert",
      "pk.mode": "record_key",
      "delete.enabled": "true",
    });
    await expect.poll(() => archived().length, POLL).toBe(ROWS);
    await source.execute(insertOf(ROWS));
    const printed = (await source.execute("SELECT row_to_json(t)::text FROM t")) as string[];
    await expect.poll(() => archived().length, POLL).toBe(2 * ROWS);
    expect(archived().toSorted()).toEqual(printed.map(withIsoYears).toSorted());
    await source.execute("UPDATE t SET id = -id WHERE id < 20", "DELETE FROM t WHERE id > 280");
    const rows = "SELECT t::text FROM t ORDER BY id";
    await expect.poll(() => copy.execute(rows), POLL).toEqual(await source.execute(rows));

    await capture("exact", "public.one", { "decimal.handling.mode": "precise", "time.precision.mode": "adaptive" });
    const polling = { "connector.class": "JdbcSource", "connection.url": urlOf(source), "table.whitelist": "one" };
    const once = { ...polling, mode: "bulk", "poll.interval.ms": "3600000" };
    await connect.create("polled", { ...once, "topic.prefix": "polled_" });
    await connect.create("millis", { ...once, "topic.prefix": "millis_", "timestamp.granularity": "connect_logical" });
    const forms = await archive("forms", "exact.public.one,polled_one,millis_one");
    await expect
      .poll(() => forms().toSorted(), POLL)
      .toEqual([
        '{"total":"BOI=","due":19797,"placed":1000001}',
        '{"total":12.50,"due":"2024-03-15","placed":"1970-01-01T00:00:01.000001"}',
        '{"total":12.50,"due":19797,"placed":1000}',
      ]);

    // IO45: plain JSON has no types, so only its text has the scale.
    await copy.execute("CREATE TABLE plain (total numeric, count bigint)");
    await cluster.fetch("/topics/plain/values", { method: "POST", body: '{"total":1.50,"count":2.0}' });
    await connect.create("plain", { "connector.class": "JdbcSink", "connection.url": urlOf(copy), topics: "plain" });
    await expect.poll(() => copy.execute("SELECT plain::text FROM plain"), POLL).toEqual(["(1.50,2)"]);
  });
});
