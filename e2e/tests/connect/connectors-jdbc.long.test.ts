/** The JDBC sink and source against a real PostgreSQL: logins, TLS, transient errors, exact values and positions. */
import { spawnSync } from "node:child_process";
import { chmodSync, chownSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ConnectValue, type SourceRecord, parseJson } from "@vitrine/connect/plugin";
import { startSink, startSource } from "@vitrine/connect/testing";
import { describeSourceContract } from "@vitrine/connectors/contract";
import { documented } from "@vitrine/connectors/documented";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { outageOf, sink, source, withProgram } from "../../fixtures/connect/connector-servers.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { type OtherServer, startPostgres } from "../../fixtures/connect/other-servers.ts";

type Settings = Readonly<Record<string, string>>;

withProgram("postgres", (path) => {
  let server: OtherServer;
  const url = (parameters = "") => `jdbc:postgresql://127.0.0.1:${server.port}/postgres${parameters}`;
  const connection = () => ({ "connection.url": url(), "connection.user": "vitrine" });

  async function connect(): Promise<pg.Client> {
    const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "vitrine", database: "postgres" });
    await client.connect();
    return client;
  }

  /** The rows of the last statement. */
  async function query(...statements: readonly string[]): Promise<unknown[][]> {
    const client = await connect();
    try {
      let rows: unknown[][] = [];
      for (const text of statements) ({ rows } = await client.query({ text, rowMode: "array" }));
      return rows;
    } finally {
      await client.end();
    }
  }

  beforeAll(async () => {
    server = await startPostgres(path);
    const rules = join(server.dataDir, "data", "pg_hba.conf");
    writeFileSync(rules, `host all shop 127.0.0.1/32 scram-sha-256\n${readFileSync(rules, "utf8")}`);
    await query("CREATE ROLE shop LOGIN SUPERUSER PASSWORD 'p@ss/w%rd'", "SELECT pg_reload_conf()");
  });
  afterAll(() => server?.[Symbol.asyncDispose]());

  describe("sink", () => {
    const rows = (...values: readonly ConnectValue[]) => values.map((value) => ({ value: { value } }));
    const open = (table: string, settings: Settings = {}) =>
      startSink(sink("JdbcSink"), { ...connection(), "table.name.format": table, ...settings });

    /** Returns the messages of the rejected records. */
    async function write(table: string, settings: Settings, ...values: readonly ConnectValue[]): Promise<string[]> {
      const task = await open(table, settings);
      try {
        await task.put(rows(...values));
        return task.reported.map(({ error }) => error.message);
      } finally {
        await task.stop();
      }
    }

    test("IO47 it logs in with the settings, and honours currentSchema and a list of hosts", async () => {
      await query("CREATE SCHEMA app; CREATE TABLE app.logins (n int, who name DEFAULT current_user)");
      const [closed] = await freePorts(1);
      const hosts = url("?currentSchema=app").replace("//", `//127.0.0.1:${closed},`);
      const account = { "connection.url": hosts, "connection.user": "shop", "connection.password": "p@ss/w%rd" };
      expect(await write("logins", account, { n: 1 })).toEqual([]);
      expect(await query("SELECT * FROM app.logins")).toEqual([[1, "shop"]]);
      const wrong = { ...account, "connection.url": url(), "connection.password": "wrong" };
      await expect(write("logins", wrong, { n: 2 })).rejects.toThrow("password authentication failed");
    });

    test("IO47 sslmode decides whether TLS is required and what is verified", async ({ skip }) => {
      await query("CREATE TABLE secure (n int)");
      const attempt = (parameters: string) => write("secure", { "connection.url": url(parameters) }, { n: 1 });
      await expect(attempt("?sslmode=require")).rejects.toThrow("the server has TLS turned off");
      const data = join(server.dataDir, "data");
      const request = "req -x509 -nodes -newkey rsa:2048 -subj /CN=elsewhere -keyout server.key -out server.crt";
      if (spawnSync("openssl", request.split(" "), { cwd: data }).status !== 0) skip("openssl is not installed");
      chownSync(join(data, "server.key"), statSync(data).uid, statSync(data).gid);
      chmodSync(join(data, "server.key"), 0o600);
      await query("ALTER SYSTEM SET ssl = on", "SELECT pg_reload_conf()");
      await waitFor(() => attempt("?sslmode=require"), { what: "TLS to be turned on" });
      const root = `&sslrootcert=${join(data, "server.crt")}`;
      expect(await attempt(`?sslmode=verify-ca${root}`)).toEqual([]);
      await expect(attempt(`?sslmode=verify-full${root}`)).rejects.toThrow("does not match");
      await expect(attempt("?ssl=true")).rejects.toThrow("self-signed");
    });

    test.each([
      ["a read-only database", "25006"],
      ["a deadlock", "40P01"],
      ["a full disk", "53100"],
      ["a cancelled statement", "57014"],
      ["an I/O error", "58030"],
    ])("IO48 %s is retried, and what was committed before it is not repeated", async (_, code) => {
      const table = `failing_${code.toLowerCase()}`;
      await query(`CREATE TABLE ${table} (n int CHECK (n > 0));
        CREATE FUNCTION ${table}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE '${code}'; END $$;
        CREATE TRIGGER fail BEFORE INSERT ON ${table} FOR EACH ROW WHEN (NEW.n = 3) EXECUTE FUNCTION ${table}()`);
      // The runtime repeats a call with the same record objects.
      const connector = sink("JdbcSink");
      let repeat: () => Promise<void>;
      const task = await startSink(
        {
          ...connector,
          task(config, own) {
            const inner = connector.task(config, own);
            return {
              start: (context) => inner.start?.(context),
              put: (records) => (repeat = () => inner.put(records))(),
              stop: () => inner.stop?.(),
            };
          },
        },
        { ...connection(), "table.name.format": table },
      );
      await expect(task.put(rows({ n: 1 }, { n: -2 }, { n: 3 }))).rejects.toMatchObject({ retriable: true });
      await query(`DROP TRIGGER fail ON ${table}`);
      await repeat!();
      await task.stop();
      const reported = task.reported.map(({ record }) => record.value.value);
      expect([reported, await query(`SELECT n FROM ${table} ORDER BY n`)]).toEqual([[{ n: -2 }], [[1], [3]]]);
    });

    test("IO48 a lock timeout and too many connections are retried; a missing privilege fails the task", async () => {
      await query(
        "CREATE TABLE guarded (n int); CREATE ROLE crowded LOGIN CONNECTION LIMIT 0; CREATE ROLE guest LOGIN",
      );
      const holder = await connect();
      await holder.query("BEGIN; LOCK guarded");
      const retriable = { retriable: true };
      const attempt = (settings: Settings) => write("guarded", settings, { n: 1 });
      await expect(attempt({ "connection.url": url("?lock_timeout=10") })).rejects.toMatchObject(retriable);
      await holder.end();
      await expect(attempt({ "connection.user": "crowded" })).rejects.toMatchObject(retriable);
      const guest = { "connection.user": "guest" };
      await expect(attempt(guest)).rejects.toThrow("GRANT USAGE ON SCHEMA _vitrine");
      await query("GRANT USAGE ON SCHEMA _vitrine TO guest; GRANT ALL ON _vitrine.sink_progress TO guest");
      await expect(attempt(guest)).rejects.toThrow("permission denied");
      await expect(attempt(guest)).rejects.not.toMatchObject(retriable);
    });

    test("IO44 IO45 a value that its column would round or misread is rejected", async () => {
      await query("CREATE TABLE exact (n numeric(8,2), r real, at timestamp(3), day date, clock time, raw bytea)");
      const change = (after: ConnectValue) => ({ op: "c", source: {}, after });
      const rejected = [
        { n: 12.345 },
        { r: 16_777_217 },
        { at: "2024-01-01 00:00:00.0001" },
        { at: "2024-01-01T00:00+02:00" },
        { day: "2024-01-01 10:00" },
        { day: 240_101 },
        { clock: 120_000 },
        change({ n: "BOI=" }),
        change({ at: 1_700_000_000_000 }),
        change({ raw: "AP8=" }),
      ];
      expect(await write("exact", {}, ...rejected)).toHaveLength(rejected.length);
      expect(await query("SELECT count(*)::int FROM exact")).toEqual([[0]]);
      const accepted = change({ n: "12.500", r: 0.1, at: "2024-01-01T00:00:00.120000Z", day: 19_797 });
      expect(await write("exact", {}, accepted)).toEqual([]);
      expect(await query("SELECT exact::text FROM exact")).toEqual([
        ['(12.50,0.1,"2024-01-01 00:00:00.12",2024-03-15,,)'],
      ]);
    });

    test("IO45 a JSON fraction that a double cannot hold keeps every digit, or is rejected", async () => {
      const long = "0.12345678901234567890123";
      const row = parseJson(`{"n": ${long}, "list": [${long}], "doc": {"n": ${long}}}`);
      await query("CREATE TABLE fractions (n numeric, list numeric[], doc jsonb, short numeric(30,20), d float8)");
      const rounded = ["short", "d"].map((column) => parseJson(`{"${column}": ${long}}`));
      expect(await write("fractions", {}, row, ...rounded)).toEqual(
        rounded.map(() => expect.stringContaining("round")),
      );
      expect(await query("SELECT n::text, list[1]::text, doc ->> 'n' FROM fractions")).toEqual([[long, long, long]]);
      expect(await write("created_fractions", { "auto.create": "true" }, row)).toEqual([]);
      const created = "SELECT n::text, list ->> 0, doc ->> 'n' FROM created_fractions";
      expect(await query(created)).toEqual([[long, long, long]]);
    });

    test("IO43 a column that is dropped or added outside the task is noticed", async () => {
      await query("CREATE TABLE altered (a int, b int)");
      const task = await open("altered");
      await task.put(rows({ a: 1, b: 1 }));
      await query("ALTER TABLE altered DROP b, ADD c int");
      await task.put(rows({ a: 2, b: null }));
      await task.put(rows({ a: 3, c: 3 }));
      await task.stop();
      expect([task.reported, await query("SELECT count(*)::int, max(c) FROM altered")]).toEqual([[], [[3, 3]]]);
    });
  });

  const polling = (table: string, settings: Settings = {}) =>
    documented("JdbcSource", { ...connection(), "table.whitelist": table, "poll.interval.ms": "10", ...settings });
  const idsOf = (records: readonly SourceRecord[]) => records.map(({ value }) => (value.value as { id: number }).id);

  for (const mode of ["incrementing", "timestamp", "timestamp+incrementing"])
    describeSourceContract(
      `polling PostgreSQL in mode ${mode}`,
      source("JdbcSource"),
      async () => {
        let table = mode.replace("+", "_");
        return {
          async settings() {
            await query(`CREATE TABLE ${(table += "_")} (id int PRIMARY KEY, at timestamptz NOT NULL)`);
            return polling(table, { mode, "timestamp.column.name": "at" });
          },
          write: async (numbers) => {
            const rows = numbers.map((id) => `(${id}, '2020-01-01 00:00:00.00000${id}Z')`);
            await query(`INSERT INTO ${table} VALUES ${rows.join(", ")}`);
          },
          read: (record) => idsOf([record])[0]!,
          outage: outageOf(server, "SIGINT"),
          [Symbol.asyncDispose]: async () => undefined,
        };
      },
      { hasServer: mode === "incrementing" },
    );

  describe("source", () => {
    test("IO141 rows that share a timestamp are neither skipped nor repeated across batches and restarts", async () => {
      await query(`CREATE TABLE ties (id serial, at timestamp NOT NULL);
        INSERT INTO ties (at) SELECT '2020-01-01'::timestamp + (g / 7) * interval '1 us' FROM generate_series(0, 69) g`);
      const settings = polling("ties", { mode: "timestamp", "timestamp.column.name": "at", "batch.max.rows": "5" });
      const seen: number[] = [];
      let offsets = new Map();
      while (seen.length < 70) {
        const task = await startSource(source("JdbcSource"), settings, { offsets });
        seen.push(...idsOf(await task.next(1)));
        await task.stop();
        offsets = new Map(task.offsets);
      }
      expect([seen.length, new Set(seen).size]).toEqual([70, 70]);
      expect([...offsets.values()]).toMatchObject([{ timestamp: 1_577_836_800_000, timestamp_nanos: 9_000 }]);
    });

    test("IO141 timestamp.delay.interval.ms and db.timezone decide which rows are old enough", async () => {
      const ago = (hours: number) => `now() AT TIME ZONE 'Asia/Tokyo' - interval '${hours} hours'`;
      await query(
        `CREATE TABLE late (id int, at timestamp NOT NULL); INSERT INTO late VALUES (1, ${ago(3)}), (2, ${ago(1)})`,
      );
      const delayed = { "db.timezone": "Asia/Tokyo", "timestamp.delay.interval.ms": "7200000" };
      const task = await startSource(
        source("JdbcSource"),
        polling("late", { mode: "timestamp", "timestamp.column.name": "at", ...delayed }),
      );
      expect(idsOf(await task.next(1))).toEqual([1]);
      await task.stop();
    });

    test("IO146 a standby is read only with timestamp.delay.interval.ms", async () => {
      await query("CREATE TABLE replicated (id serial); INSERT INTO replicated DEFAULT VALUES");
      await server.end("SIGINT");
      writeFileSync(join(server.dataDir, "data", "standby.signal"), "");
      await server.start();
      onTestFinished(() => query("SELECT pg_promote()").then(() => undefined));
      const read = async (settings: Settings) => {
        const task = await startSource(source("JdbcSource"), polling("replicated", settings));
        return idsOf(await task.next(1).finally(() => task.stop()));
      };
      await expect(read({})).rejects.toThrow("connect to the primary");
      expect(await read({ "timestamp.delay.interval.ms": "50" })).toEqual([1]);
    });

    test("IO142 a truncated table is read again, and a rewritten one is not", async () => {
      await query("CREATE TABLE emptied (id serial, v text); INSERT INTO emptied (v) VALUES ('a'), ('b')");
      const task = await startSource(source("JdbcSource"), polling("emptied", { "incrementing.column.name": "" }));
      expect(idsOf(await task.next(2))).toEqual([1, 2]);
      await query("VACUUM FULL emptied", "INSERT INTO emptied (v) VALUES ('c')");
      expect(idsOf(await task.next(1))).toEqual([3]);
      await query("TRUNCATE emptied RESTART IDENTITY; INSERT INTO emptied (v) SELECT 'new' FROM generate_series(1, 4)");
      expect(idsOf(await task.next(4))).toEqual([1, 2, 3, 4]);
      await task.stop();
    });

    test("IO140 the lists and schema.pattern select tables, including those created later", async () => {
      const table = (name: string) => `CREATE TABLE ${name} AS SELECT 1::int AS id`;
      await query("CREATE SCHEMA s_1; CREATE SCHEMA sx1", ...["s_1.a", "s_1.secret", "s_1.tmp_1", "sx1.b"].map(table));
      const selection = { "schema.pattern": "s\\_%", "table.blacklist": "secret", "table.exclude.list": "s_1\\.tmp.*" };
      const settings = polling("", { ...selection, "validate.non.null": "false", "table.poll.interval.ms": "10" });
      const task = await startSource(source("JdbcSource"), settings);
      const topics = async () => (await task.next(1)).map(({ topic }) => topic);
      expect(await topics()).toEqual(["polled-a"]);
      await query(table('s_1."z z"'));
      expect(await topics()).toEqual(["polled-z_z"]);
      await task.stop();
    });

    test.each(["connect_logical", "micros_long"])(
      "IO143 IO144 a table that is polled with %s and written back is equal",
      async (granularity) => {
        await query(`DROP TABLE IF EXISTS polled, written; DROP DOMAIN IF EXISTS price;
        CREATE DOMAIN price AS numeric(8,3);
        CREATE TABLE polled (id bigint PRIMARY KEY, a bool, b int2, c real, d float8, e numeric, f numeric(30,4),
          g numeric(3,-2), h price, i bytea, j date, k time, l timestamp, m timestamptz, n interval, o jsonb, p int[][],
          q uuid, r text, s numeric(4));
        CREATE TABLE written (LIKE polled);
        INSERT INTO polled (id) VALUES (-9223372036854775808);
        INSERT INTO polled (id, k, m) VALUES (1, '10:00:00.000999', '2024-07-01 12:00:00.123456+02');
        INSERT INTO polled VALUES (9223372036854775807, true, -32768, 0.1, 'NaN', 1e-40, -99999999999999999999999999.9999,
          12300, 1.5, '\\x00ff', '0044-03-15 BC', '24:00', '12345-01-01 00:00:00.000001', '1969-12-31 23:59:59.999999+02',
          '-1 mon 2 days', '{"a": [1.10]}', '{{1},{NULL}}', gen_random_uuid(), 'é"''\\', 9999)`);
        const wrapped = { query: "SELECT * FROM polled WHERE id <> 0 -- all", "table.whitelist": "" };
        const task = await startSource(
          source("JdbcSource"),
          polling("", { ...wrapped, "timestamp.granularity": granularity }),
        );
        const writer = await startSink(sink("JdbcSink"), { ...connection(), "table.name.format": "written" });
        await writer.put((await task.next(3)).map(({ value, headers = [] }) => ({ value, headers })));
        await Promise.all([task.stop(), writer.stop()]);
        expect(writer.reported.map(({ error }) => error.message)).toEqual([]);
        const text = (table: string) => query(`SELECT t::text FROM ${table} t ORDER BY id`);
        expect(await text("written")).toEqual(await text("polled"));
      },
    );
  });
});
