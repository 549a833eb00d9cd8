import { describe, expect, test } from "vitest";
import { PARTITIONED, READER, tables, useDatabase } from "../../../test/cdc-database.ts";
import { type Settings, contextOf, naming } from "../../../test/cdc-samples.ts";
import { RetriableError } from "../../retriable-error.ts";
import { preparePublication } from "./publication.ts";
import { slotClaims } from "./claims.ts";
import { ReplicationStream } from "./replication-stream.ts";
import { type SlotUser, createSlot, dropSlot, inspectServer, lockSlot, replicationName } from "./slot.ts";

const db = useDatabase();
const mode = (name: string | null): Settings => (name === null ? {} : { "publication.autocreate.mode": name });
const only = (pattern: string) => ({ "table.include.list": `public.${pattern}` });
const OTHER = { "slot.name": "other" };
const CREATE = "CREATE PUBLICATION dbz_publication";
const COMMENT = "SELECT description FROM pg_description WHERE classoid = 'pg_publication'::regclass";
const OTHER_SLOT = "SELECT pg_create_logical_replication_slot('other', 'pgoutput')";

async function prepare(settings: Settings = {}, isOwnedOnly = false) {
  const client = await db.open(settings);
  const plan = {
    ...contextOf(settings),
    connector: settings["slot.name"] ?? "orders",
    slot: settings["slot.name"] ?? "debezium",
    isOwnedOnly,
  };
  const publication = await preparePublication(client, plan).finally(() => client.end());
  return { ...publication, tables: (await db.published()).join("") };
}

describe("publications (IO59)", () => {
  test.each([
    [null, "", "a", true],
    ["filtered", "", "a", true],
    ["all_tables", "", "ab", false],
    ["no_tables", "", "", false],
    ["disabled", CREATE, "", false],
    [null, `${CREATE} FOR TABLE b`, "b", false],
    ["all_tables", `${CREATE} FOR TABLE b`, "b", false],
    ["filtered", `${CREATE} FOR TABLE b`, "ab", true],
    ["filtered", `${CREATE} FOR ALL TABLES`, "ab", false],
  ])("the mode %s after %j publishes %j at each start", async (name, statement, published, isFollowed) => {
    await db.run(tables("a", "b"), statement);
    const [settings, expected] = [
      { ...mode(name), ...only("a") },
      { viaRoot: statement === "", isFollowed, tables: published },
    ];
    expect([await prepare(settings), await prepare(settings)]).toEqual([expected, expected]);
    expect(await db.run(COMMENT)).toHaveLength(name === "disabled" ? 0 : 1);
  });

  test.each(["mine", "Read by Vitrine Connect: [", "Read by Vitrine Connect: 1"])(
    "a user's comment %j stays",
    async (comment) => {
      await db.run(tables("a"), CREATE, `COMMENT ON PUBLICATION dbz_publication IS '${comment}'`);
      expect([(await prepare()).tables, (await prepare(mode("filtered"))).tables]).toEqual(["", "a"]);
      expect([await db.run(COMMENT), await slotClaims(await db.open(), "debezium")]).toEqual([[comment], []]);
    },
  );

  test("a table is removed once no connector captures it", async () => {
    await db.run(tables("a", "b", "c", "d", "e"), OTHER_SLOT);
    await prepare({ ...OTHER, ...only("[bc]") });
    await prepare({ "slot.name": "passive", ...mode("no_tables") });
    expect((await prepare(only("[abe]"))).tables).toBe("abce");
    await db.run("ALTER PUBLICATION dbz_publication DROP TABLE e");
    expect((await prepare({ ...only("d"), ...mode("all_tables") })).tables).toBe("bcd");
    expect((await prepare({ ...OTHER, ...only("d") })).tables).toBe("d");
    const oids = [await db.oidOf("d")];
    const claims = [
      { slot: "debezium", connector: "orders", tables: oids },
      { slot: "other", connector: "other", tables: oids },
      { slot: "passive", connector: "passive", tables: [] },
    ].map((claim) => ({ ...claim, createdPublication: true }));
    expect(await db.run(COMMENT)).toEqual([`Read by Vitrine Connect: ${JSON.stringify(claims)}`]);
    const version = () => db.run(COMMENT.replace("description", "xmin"));
    const before = await version();
    await prepare(only("d"));
    expect([await version(), await slotClaims(await db.open(), "other")]).toEqual([before, [claims[1]]]);
  });

  test.each(["disabled", "no_tables"])("no table is removed while a slot in the mode %s may read it", async (name) => {
    await db.run(tables("a", "b"), OTHER_SLOT, OTHER_SLOT.replace("other", "third"));
    await prepare();
    await prepare({ "slot.name": "third", ...only("a") });
    expect((await prepare({ ...OTHER, ...mode(name) })).isFollowed).toBe(false);
    expect((await prepare(only("a"))).tables).toBe("ab");
  });

  test("a table whose writes would be rejected is not published (CP2)", async () => {
    await db.run(PARTITIONED, "CREATE TABLE bare (n int); CREATE UNLOGGED TABLE fast (id int PRIMARY KEY)");
    await expect(prepare(mode("all_tables"))).rejects.toThrow("of public.bare;");
    expect(await prepare({ "publish.via.partition.root": "false" })).toEqual({
      viaRoot: false,
      isFollowed: true,
      tables: "p1p2",
    });
    expect((await prepare(only("p1"))).tables).toBe("p1");
    expect((await prepare({ "publication.name": "Roots", ...only("p") })).tables).toBe("pp1");
  });

  test("a mode that cannot publish anything is an error", async () => {
    await expect(prepare(mode("disabled"))).rejects.toThrow(/^the publication dbz_publication/);
    await expect(prepare(mode("filtered"))).rejects.toThrow("no table");
    expect((await prepare()).isFollowed).toBe(true);
    await db.run(tables("a"), "ALTER PUBLICATION dbz_publication ADD TABLE a");
    expect((await prepare({ ...mode("filtered"), ...only("z") })).tables).toBe("a");
  });

  test("a user changes only what it owns", async () => {
    await db.run(tables("a", "b"), "ALTER TABLE a OWNER TO reader", CREATE);
    expect(await prepare(READER)).toMatchObject({ isFollowed: false, tables: "" });
    await db.run("ALTER PUBLICATION dbz_publication OWNER TO reader");
    await expect(prepare(READER)).rejects.toMatchObject({
      message: naming("dbz_publication"),
      cause: { code: "42501" },
    });
    expect(await prepare(READER, true)).toMatchObject({ isFollowed: true, tables: "a" });
    await db.run("ALTER PUBLICATION dbz_publication OWNER TO vitrine");
    expect(await prepare({ ...READER, ...only("z") })).toMatchObject({ isFollowed: false, tables: "a" });
  });

  test("a table that is dropped meanwhile causes a retry", async () => {
    await db.run(tables("a"));
    const commit = await db.begin("DROP TABLE a");
    const failure = prepare().catch((error: unknown) => error);
    await db.untilRow("SELECT FROM pg_locks WHERE NOT granted");
    expect(await db.run("SELECT FROM pg_locks WHERE locktype = 'advisory'")).toHaveLength(1);
    await commit();
    expect(await failure).toBeInstanceOf(RetriableError);
  });
});

describe("slots (IO59)", () => {
  async function inspector(settings: Settings = {}) {
    const [client, replication] = [await db.open(settings), await db.connections(settings).openReplication("test")];
    const inspect = (user: Partial<SlotUser> = {}) =>
      inspectServer(client, replication, { slot: "debezium", connector: "orders", isNew: true, ...user });
    const verdict = (user: Partial<SlotUser> = {}) =>
      inspect(user).then(
        () => "free",
        (error: Error) => (error instanceof RetriableError ? "retry" : error.message),
      );
    return { client, replication, inspect, verdict };
  }

  test("a slot is locked, created, inspected and dropped", async () => {
    const { client, replication, inspect } = await inspector();
    const locks = async () => (await db.run("SELECT FROM pg_locks WHERE locktype = 'advisory'")).length;
    const unlock = await lockSlot(client, "debezium");
    expect([await locks(), await unlock().then(locks)]).toEqual([1, 0]);
    const { lsn } = await createSlot(replication, "debezium");
    expect(await inspect()).toMatchObject({
      timeline: 1,
      branchPoints: new Map(),
      slot: { confirmedLsn: lsn, isLost: false },
    });
    await dropSlot(replication, "debezium");
    expect((await inspect()).slot).toBeNull();
  });

  test("a slot of another kind, database or connector is not taken", async () => {
    const { replication, verdict } = await inspector();
    await db.run("SELECT pg_create_physical_replication_slot('standby')", OTHER_SLOT);
    await createSlot(replication, "debezium");
    for (const settings of [{}, OTHER]) await prepare(settings);
    expect(await verdict({ slot: "standby" })).toEqual(naming("standby", "physical", "slot.name"));
    expect(await (await inspector({ "database.dbname": "template1" })).verdict()).toContain("database postgres");
    expect(await verdict({ connector: "second" })).toContain("connector orders");
    for (const user of [{}, { connector: "second", isNew: false }, { slot: "other" }])
      expect(await verdict(user)).toBe("free");
  });

  test.each([
    ["vitrine-connect orders", "retry"],
    ["vitrine-connect", "retry"],
    ["vitrine-connect second", naming("vitrine-connect second")],
  ])("a slot that %s reads is awaited only if it may be the connector's own", async (reader, expected) => {
    const replication = await db.connections().openReplication(reader);
    const { lsn: from } = await createSlot(replication, "debezium");
    await ReplicationStream.open(replication, { slot: "debezium", publication: "p", from, onSilence: () => undefined });
    const { verdict } = await inspector();
    expect([await verdict(), await verdict({ isNew: false })]).toEqual([expected, "retry"]);
  });

  test("the name of a replication connection is one that PostgreSQL keeps", async () => {
    const name = replicationName(`café ${"x".repeat(80)}`);
    await db.connections().openReplication(name);
    expect([name, await db.run("SELECT application_name FROM pg_stat_replication")]).toEqual([
      naming("caf? x"),
      [name],
    ]);
  });
});
