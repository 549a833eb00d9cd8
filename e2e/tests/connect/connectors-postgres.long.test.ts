/** PostgreSQL as a CDC source and as a sink: the common connector requirements and PostgreSQL-specific behaviour. */
import { randomBytes } from "node:crypto";
import { describeSinkContract, describeSourceContract } from "@vitrine/connectors/contract";
import { documented } from "@vitrine/connectors/documented";
import type { Position } from "@vitrine/connect/plugin";
import { startSink, startSource } from "@vitrine/connect/testing";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { outageOf, sink, source, withProgram } from "../../fixtures/connect/connector-servers.ts";
import { type OtherServer, startPostgres } from "../../fixtures/connect/other-servers.ts";

withProgram("postgres", (path) => {
  async function query<Row extends pg.QueryResultRow>(server: OtherServer, sql: string): Promise<Row[]> {
    const client = new pg.Client({ connectionString: urlOf(server) });
    await client.connect();
    try {
      return (await client.query<Row>(sql)).rows;
    } finally {
      await client.end();
    }
  }
  const slots = async (server: OtherServer) =>
    (await query<{ name: string }>(server, "SELECT slot_name AS name FROM pg_replication_slots")).map(
      ({ name }) => name,
    );
  const urlOf = (server: OtherServer) => `postgresql://vitrine@127.0.0.1:${server.port}/postgres`;

  describeSinkContract(
    "PostgreSQL",
    sink("JdbcSink"),
    async () => {
      const server = await startPostgres(path);
      let count = 0;
      return {
        isIdempotent: true,
        settings: async () =>
          documented("JdbcSink", {
            "connection.url": `jdbc:${urlOf(server)}`,
            "table.name.format": `numbers_${(count += 1)}`,
          }),
        record: (number) => ({
          key: { value: String(number) },
          value: { value: { number, text: "'\"\0".slice(0, 2) } },
        }),
        stored: async () =>
          (await query<{ number: string }>(server, `SELECT number FROM numbers_${count}`)).map(({ number }) =>
            Number(number),
          ),
        outage: outageOf(server),
        [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
      };
    },
    { hasServer: true },
  );

  test("IO43 a table that another task creates concurrently is used unchanged", async () => {
    await using server = await startPostgres(path);
    const settings = documented("JdbcSink", { "connection.url": urlOf(server), "table.name.format": "shared" });
    const task = await startSink(sink("JdbcSink"), settings);
    const other = new pg.Client({ connectionString: urlOf(server) });
    await other.connect();
    await other.query("BEGIN; CREATE TABLE shared (id text PRIMARY KEY, total bigint)");
    const writing = task.put([{ key: { value: "a" }, value: { value: { total: 1 } } }]);
    const waits = "SELECT 1 AS one FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
    await waitFor(async () => (await query(server, waits)).length > 0, { what: "the task to wait for the other" });
    await other.query("COMMIT");
    await other.end();
    await writing;
    expect(task.reported.map(({ error }) => error.message)).toEqual([]);
    expect(await query(server, "SELECT * FROM shared")).toEqual([{ id: "a", total: "1" }]);
    await task.stop();
  });

  test("IO41 distinct binary keys remain distinct", async () => {
    await using server = await startPostgres(path);
    await query(server, "CREATE TABLE raw (id bytea PRIMARY KEY, total bigint)");
    const settings = documented("JdbcSink", { "connection.url": urlOf(server), "table.name.format": "raw" });
    const task = await startSink(sink("JdbcSink"), settings);
    const row = (byte: number) => ({ key: { value: Buffer.from([byte]) }, value: { value: { total: byte } } });
    await task.put([row(0x80), row(0x81)]);
    expect(await query(server, "SELECT total FROM raw ORDER BY id")).toEqual([{ total: "128" }, { total: "129" }]);
    await task.stop();
  });

  const settingsFor = (server: OtherServer, name: string) => ({
    "database.port": String(server.port),
    "database.user": "vitrine",
    "database.dbname": "postgres",
    "topic.prefix": name,
    "slot.name": name,
    "publication.name": name,
    "table.include.list": `public\\.${name}`,
  });

  describeSourceContract(
    "changes of PostgreSQL",
    source("PostgresConnector"),
    async () => {
      const server = await startPostgres(path);
      let count = 0;
      return {
        settings: async () => {
          await query(server, `CREATE TABLE numbers_${(count += 1)} (number int PRIMARY KEY)`);
          return documented("PostgresConnector", settingsFor(server, `numbers_${count}`));
        },
        // Two transactions, so that a task can stop between them.
        write: async ([first, ...others]) => {
          await query(server, `INSERT INTO numbers_${count} VALUES (${first})`);
          if (others.length > 0) await query(server, `INSERT INTO numbers_${count} VALUES (${others.join("), (")})`);
        },
        read: ({ value }) => (value.value as { after: { number: number } }).after.number,
        outage: outageOf(server),
        [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
      };
    },
    { hasServer: true },
  );

  describe("changes in detail", () => {
    let server: OtherServer;
    beforeAll(async () => {
      server = await startPostgres(path);
    });
    afterAll(() => server?.[Symbol.asyncDispose]());

    test("IO50 IO53 changes follow the snapshot, a key change is a new row, and a delete has a tombstone", async () => {
      await query(
        server,
        "CREATE TABLE orders (id int PRIMARY KEY, total numeric(8,2)); INSERT INTO orders VALUES (1, 1.5)",
      );
      const settings = documented("PostgresConnector", {
        ...settingsFor(server, "orders"),
        "decimal.handling.mode": "string",
      });
      const tested = await startSource(source("PostgresConnector"), settings);
      const nextEvents = async (count: number) =>
        (await tested.next(count)).map(({ key, value }) => {
          const change = value.value as { op: string; before: unknown; after: unknown } | null;
          return [key!.value, change && [change.op, change.before, change.after]];
        });
      expect(await nextEvents(1)).toEqual([[{ id: 1 }, ["r", null, { id: 1, total: "1.50" }]]]);
      await query(server, "UPDATE orders SET total = 2; UPDATE orders SET id = 5; DELETE FROM orders");
      expect(await nextEvents(6)).toEqual([
        [{ id: 1 }, ["u", null, { id: 1, total: "2.00" }]],
        [{ id: 1 }, ["d", { id: 1, total: null }, null]],
        [{ id: 1 }, null],
        [{ id: 5 }, ["c", null, { id: 5, total: "2.00" }]],
        [{ id: 5 }, ["d", { id: 5, total: null }, null]],
        [{ id: 5 }, null],
      ]);
      await tested.stop();
    });

    test("IO50 the snapshot's transaction closes once its last rows are returned", async () => {
      await query(server, "CREATE TABLE few (id int PRIMARY KEY); INSERT INTO few VALUES (1)");
      const settings = documented("PostgresConnector", settingsFor(server, "few"));
      const tested = await startSource(source("PostgresConnector"), settings);
      await tested.next(1);
      const held = "SELECT 1 AS one FROM pg_stat_activity WHERE backend_type = 'walsender'";
      await waitFor(async () => (await query(server, held)).length === 0, { what: "PostgreSQL to be rid of it" });
      await tested.stop();
    });

    test("IO50 changes are redelivered in full after a catalog query fails", async () => {
      await query(server, "CREATE TABLE half_a (id int PRIMARY KEY); CREATE TABLE half_b (id int PRIMARY KEY)");
      const settings = documented("PostgresConnector", settingsFor(server, "half_[ab]"));
      const named = { ...settings, "topic.prefix": "half", "slot.name": "half", "publication.name": "half" };
      const tested = await startSource(source("PostgresConnector"), { ...named, "snapshot.mode": "no_data" });
      const next = async () => (await tested.next(1)).map(({ key }) => (key!.value as { id: number }).id);
      const waiting = next();
      await waitFor(async () => (await slots(server)).includes("half"), { what: "the slot" });
      await query(server, "INSERT INTO half_a VALUES (1)");
      expect(await waiting).toEqual([1]);
      const end = "pg_terminate_backend(pid)";
      await query(
        server,
        `SELECT ${end} FROM pg_stat_activity WHERE backend_type = 'client backend' AND application_name = 'vitrine-connect'`,
      );
      await query(server, "INSERT INTO half_a VALUES (2); INSERT INTO half_b VALUES (3)");
      const sent = "SELECT 1 AS one FROM pg_stat_replication WHERE sent_lsn >= pg_current_wal_lsn()";
      await waitFor(async () => (await query(server, sent)).length > 0, { what: "both changes to be sent" });
      await expect(next()).rejects.toMatchObject({ retriable: true });
      expect((await next())[0]).toBe(2);
      await tested.stop();
    });

    test("IO51 a restarted task resumes in the middle of a transaction", async () => {
      await query(server, "CREATE TABLE parts (id int PRIMARY KEY)");
      const settings = documented("PostgresConnector", { ...settingsFor(server, "parts"), "max.batch.size": "10" });
      const first = await startSource(source("PostgresConnector"), { ...settings, "snapshot.mode": "no_data" });
      const waiting = first.next(1);
      await waitFor(async () => (await slots(server)).includes("parts"), { what: "the slot" });
      await query(server, "INSERT INTO parts SELECT generate_series(1, 1000)");
      const before = await waiting;
      await first.stop();
      const second = await startSource(source("PostgresConnector"), settings, { offsets: first.offsets });
      const after = await second.next(1000 - before.length);
      await second.stop();
      expect([...before, ...after].map(({ key }) => (key!.value as { id: number }).id)).toEqual(
        Array.from({ length: 1000 }, (_, i) => i + 1),
      );
    });

    test("IO52 the slot advances once changes are stored, also past writes to other tables", async () => {
      await query(server, "CREATE TABLE watched (id int PRIMARY KEY); CREATE TABLE noise (id int)");
      const tested = await startSource(
        source("PostgresConnector"),
        documented("PostgresConnector", settingsFor(server, "watched")),
      );
      await query(server, "INSERT INTO watched VALUES (1)");
      await tested.next(1);
      const waiting = tested.next(1);
      await query(server, "INSERT INTO noise SELECT generate_series(1, 1000)");
      const behind = async () => {
        const [row] = await query<{ behind: string }>(
          server,
          "SELECT pg_current_wal_lsn() - confirmed_flush_lsn AS behind FROM pg_replication_slots WHERE slot_name = 'watched'",
        );
        return Number(row!.behind);
      };
      await waitFor(async () => (await behind()) < 1000, { what: "the slot to advance" });
      await query(server, "INSERT INTO watched VALUES (2)");
      expect((await waiting)[0]!.key!.value).toEqual({ id: 2 });
      await tested.stop();
    });

    test("IO54a a connector from an earlier release retains its column types until it is reconfigured", async () => {
      await query(
        server,
        `CREATE DOMAIN cents AS int;
         CREATE TABLE upgraded (at timestamptz PRIMARY KEY DEFAULT now(), span interval, bits bit(3), price cents, ips inet[])`,
      );
      const insert = (second: string) =>
        query(server, `INSERT INTO upgraded VALUES ('2026-01-01 00:00:${second}+00', '1 mon', '101', 5, '{::1}')`);
      const settings = documented("PostgresConnector", settingsFor(server, "upgraded"));
      let offsets = new Map<string, Position>();
      const nextRow = async (second: string, more = {}) => {
        await insert(second);
        const task = await startSource(source("PostgresConnector"), { ...settings, ...more }, { offsets });
        const [record] = await task.next(1);
        await task.stop();
        offsets = new Map(task.offsets);
        const hasDefault = "default" in record!.key!.schema!.fields![0]!.schema;
        return { ...(record!.value.value as { after: object }).after, hasDefault };
      };
      const current = { span: "P0Y1M0DT0H0M0S", price: 5, ips: ["::1"], hasDefault: true };
      expect(await nextRow("00")).toMatchObject(current);
      for (const [partition, { lsn, change }] of offsets) offsets.set(partition, { lsn: lsn!, change: change! });
      const legacy = { span: "P1M", bits: "101", price: "5", ips: "{::1}", hasDefault: false };
      expect(await nextRow("10")).toEqual({ ...legacy, at: "2026-01-01T00:00:10Z" });
      expect(await nextRow("20.05")).toEqual({ ...legacy, at: "2026-01-01T00:00:20.05Z" });
      expect(await nextRow("30", { "legacy.types.enabled": "false" })).toMatchObject(current);
    });

    test("IO54 values of every type are exact, and equal in the snapshot and the stream", async () => {
      // Too large to be stored inline, even when compressed.
      const large = randomBytes(10_000).toString("hex");
      await query(
        server,
        `CREATE TABLE kinds (id bigint PRIMARY KEY, flag boolean, tiny smallint, real8 float8, exact numeric, money2 numeric(20,2),
          body bytea, doc jsonb, uid uuid, day date, at timestamp, at3 timestamp(3), zoned timestamptz, clock time, words text[], numbers int[],
          span interval, ip inet, large text)`,
      );
      const row = `(ID, true, -3, 0.1, 123456789012345678901234567890.123, -1.50, '\\x00ff', '{"a": [1]}', '6ecd8c99-4036-403d-bf84-cf8400f67836',
        '2026-02-28', '2026-01-01 00:00:00.123456', '2026-01-01 00:00:00.123', '2026-01-01 02:00:00.5+02', '23:59:59.999999',
        ARRAY['a,"b"', NULL], ARRAY[1, 2], '1 day 2 hours', '10.0.0.1', '${large}')`;
      await query(server, `INSERT INTO kinds VALUES ${row.replace("ID", "9007199254740993")}`);
      const settings = documented("PostgresConnector", {
        ...settingsFor(server, "kinds"),
        "decimal.handling.mode": "precise",
      });
      const tested = await startSource(source("PostgresConnector"), settings);
      const after = async () => ((await tested.next(1))[0]!.value.value as { after: Record<string, unknown> }).after;
      const snapshot = await after();
      expect(snapshot).toEqual({
        id: 9007199254740993n,
        flag: true,
        tiny: -3,
        real8: 0.1,
        exact: { scale: 3, value: Buffer.from("06163e665beb7ca6a2e1a64244cb", "hex") },
        money2: Buffer.from("ff6a", "hex"),
        body: Buffer.from("00ff", "hex"),
        doc: '{"a": [1]}',
        uid: "6ecd8c99-4036-403d-bf84-cf8400f67836",
        day: 20_512,
        at: 1_767_225_600_123_456,
        at3: 1_767_225_600_123,
        zoned: "2026-01-01T00:00:00.500000Z",
        clock: 86_399_999_999,
        words: ['a,"b"', null],
        numbers: [1, 2],
        span: "P0Y0M1DT2H0M0S",
        ip: "10.0.0.1",
        large,
      });
      await query(server, `INSERT INTO kinds VALUES ${row.replace("ID", "1")}`);
      expect(await after()).toEqual({ ...snapshot, id: 1 });
      await query(server, "UPDATE kinds SET flag = false WHERE id = 1");
      expect(await after()).toEqual({ ...snapshot, id: 1, flag: false });
      await tested.stop();
    });
  });
});
