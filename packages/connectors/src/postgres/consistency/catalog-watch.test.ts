import { expect, onTestFinished, test, vi } from "vitest";
import { KEYLESS, PARTITIONED, READER, tables, useDatabase } from "../../../test/cdc-database.ts";
import { keeperOf, outcomeOf } from "../../../test/cdc-facts.ts";
import {
  EARLIER,
  type Settings,
  changeOf,
  contextOf,
  naming,
  relationOf,
  shapeOf,
  summaryOf,
} from "../../../test/cdc-samples.ts";
import { RetriableError } from "../../retriable-error.ts";
import { lsnNumber } from "../database/lsn.ts";
import { CatalogWatch, type Opening } from "./catalog-watch.ts";

const db = useDatabase();
const END = 0xffn << 32n;
const REREADS = { ...EARLIER, "snapshot.on.column.change": "true" };

async function watching(settings: Settings = {}, first: Partial<Opening> = { isNew: true, takesSnapshot: true }) {
  const [{ config, context, rules }, { keeper, problems }] = [contextOf(settings), keeperOf(null, settings)];
  const [watch, client] = [new CatalogWatch(rules, context, null, keeper), await db.open(settings)];
  const open = (opening: Partial<Opening> = {}) =>
    watch.open(client, {
      plan: { config, rules, connector: "orders", slot: "debezium" },
      takesSnapshot: false,
      isNew: false,
      gap: null,
      ...opening,
    });
  const next = (lsn = END) => watch.next({ lsn, change: 0, system: null });
  /** The first check finds the changes, and the second compares them. */
  const compare = async () => expect([await next(0n), await next()]).toEqual([[], []]);
  const read = async () => {
    const batches: string[] = [];
    while (watch.isReading) batches.push((await next()).map(summaryOf).join());
    return batches;
  };
  const outcomes = () => keeper.ledger!.entries.map(outcomeOf);
  return { watch, keeper, client, problems, open, next, compare, read, outcomes, opened: await open(first) };
}

test.each<[Settings, string, string]>([
  [EARLIER, "send", "empty"],
  [{}, "read", "truncate read"],
])("real migrations are judged by their effect on copies with %j (CP3 to CP11)", async (settings, ...expected) => {
  const [outdated, diverged] = expected;
  const cases: [statement: string, outcome: string][] = [
    ["CREATE INDEX ON $t (note); ALTER TABLE $t ALTER note SET DEFAULT 'x', ADD more int", ""],
    ["ALTER TABLE $t ALTER note TYPE varchar", ""],
    ["ALTER TABLE $t DROP note", ""],
    ["VACUUM FULL $t", ""],
    ["ALTER TABLE $t ADD n int DEFAULT 1", outdated],
    ["ALTER TABLE $t ADD n float DEFAULT random()", diverged],
    ["ALTER TABLE $t ALTER note TYPE text USING 'new'", diverged],
    ["ALTER TABLE $t ALTER id TYPE bigint", diverged],
    ["ALTER TABLE $t SET UNLOGGED; ALTER TABLE $t SET LOGGED", diverged],
    ["TRUNCATE $t", diverged],
  ];
  await db.run(...cases.map((_, at) => `${tables(`t${at}`)}; ALTER TABLE t${at} ADD note text`));
  const { compare, outcomes } = await watching({ ...settings, "publication.autocreate.mode": "all_tables" });
  await db.run(...cases.map(([statement], at) => statement.replaceAll("$t", `t${at}`)));
  await compare();
  expect(outcomes()).toEqual(cases.map(([, outcome]) => outcome));
});

test.each([
  [["TRUNCATE p1", "VACUUM FULL p"], "truncate read"],
  [["TRUNCATE p1", "INSERT INTO p VALUES (1)", "VACUUM FULL p"], "truncate read"],
  [["TRUNCATE p1", "INSERT INTO p VALUES (1)", "ALTER TABLE p ADD n float DEFAULT random()"], "truncate read"],
  [["ALTER TABLE p1 SET UNLOGGED", "DELETE FROM p", "ALTER TABLE p1 SET LOGGED"], "truncate read"],
  [
    ["ALTER TABLE p2 SET UNLOGGED", "INSERT INTO p2 VALUES (2)", "ALTER TABLE p2 SET LOGGED", "VACUUM FULL p"],
    "truncate read",
  ],
  [["INSERT INTO p VALUES (2)", "VACUUM FULL p1", "VACUUM FULL p1"], ""],
])("a rewrite hides no earlier change: %j (CP11)", async (statements, expected) => {
  await db.run(PARTITIONED);
  const { compare, outcomes } = await watching();
  await db.run(...statements);
  await compare();
  expect(outcomes()).toEqual([expected]);
});

test("a rewrite of a table that the publication names needs no truncate (CP11)", async () => {
  await db.run(tables("t"));
  const { compare, outcomes } = await watching();
  await db.run("ALTER TABLE t ADD n float DEFAULT random()");
  await compare();
  expect(outcomes()).toEqual(["read"]);
});

test("only new storage is probed, and storage that cannot be read is not known to be intact (CP11)", async () => {
  await db.run(
    PARTITIONED,
    tables("t", "same"),
    "GRANT SELECT ON t, same TO reader; CREATE PUBLICATION dbz_publication FOR ALL TABLES",
  );
  const { next, keeper } = await watching({ ...READER, ...EARLIER });
  await db.run("VACUUM FULL p1, t", tables("later"));
  await next(0n);
  expect(keeper.pending!.intact).toEqual(new Set([await db.oidOf("t")]));
});

test("a new table is published, and read once the stream has reached the check (CP13 CP22 CP23)", async () => {
  await db.run(tables("old"));
  const { watch, keeper, next, outcomes } = await watching({ "snapshot.fetch.size": "1" });
  await db.run(tables("t"), "INSERT INTO t VALUES (2)");
  await next(0n);
  const { lsn } = keeper.pending!;
  await next(lsnNumber(lsn) - 1n);
  expect([await db.published(), outcomes(), watch.isReading]).toEqual([["old", "t"], [""], false]);
  await next(lsnNumber(lsn));
  expect([watch.waitMs, (await next()).map(({ sourceOffset }) => sourceOffset), outcomes()]).toEqual([
    0,
    [{ lsn: "FF/0", change: 0 }],
    ["", "read"],
  ]);
  expect([(await next()).map(summaryOf), outcomes(), watch.isReading]).toEqual([["r t 2"], ["", ""], false]);
  expect(keeper.ledger!.cuts).toEqual([]);
});

test("a read waits only for the transactions that were writing when it was planned (CP23)", async () => {
  const { next, read } = await watching();
  await db.run(tables("t"));
  await next(0n);
  const commit = await db.begin("INSERT INTO t VALUES (2)");
  await next();
  await db.begin("INSERT INTO t VALUES (3)");
  expect(await next().then(read)).toEqual([]);
  await commit();
  expect(await next().then(read)).toEqual(["r t 1,r t 2"]);
});

test("after a reconnect, a read waits for the first check and for the description's position (CP23)", async () => {
  await db.run(tables("t"));
  const { watch, keeper, open, next, read } = await watching(REREADS, {});
  await db.run("ALTER TABLE t ADD n int");
  expect(await next(0n).then(read)).toEqual([]);
  await open();
  expect([keeper.pending, watch.waitMs]).toEqual([null, 0]);
  await next(0n);
  const first = lsnNumber(keeper.pending!.lsn);
  keeper.reach(END);
  await db.run("ALTER TABLE t DROP n");
  await next(0n);
  keeper.reach(END);
  expect([await next(first).then(read), await next().then(read)]).toEqual([[], ["r t 1"]]);
});

test("a check is put off while a table is locked, and other errors are thrown (CP22)", async () => {
  await db.run(tables("t"));
  const { client, open, next, read } = await watching(REREADS, {});
  await db.run("DROP PUBLICATION dbz_publication; CREATE PUBLICATION dbz_publication FOR ALL TABLES");
  const commit = await db.begin("LOCK t");
  await open();
  expect(await next().then(read)).toEqual([]);
  expect((await client.query("SHOW lock_timeout")).rows).toEqual([{ lock_timeout: "0" }]);
  await commit();
  await db.run("DROP PUBLICATION dbz_publication");
  await expect(next()).rejects.toBeInstanceOf(RetriableError);
});

test("checks take a fiftieth of the time, within 1 to 12 intervals, and advance the horizon (CP22)", async () => {
  const { watch, keeper, next } = await watching();
  const clock = vi.spyOn(performance, "now");
  onTestFinished(() => clock.mockRestore());
  for (const [checkMs, waitMs] of [
    [10, 5_000],
    [200, 10_000],
    [2_000, 60_000],
  ] as const) {
    const [id] = await db.run("SELECT pg_current_xact_id()");
    clock.mockReturnValue(1_000);
    const checking = next();
    clock.mockReturnValue(1_000 + checkMs);
    await checking;
    expect([watch.waitMs, keeper.pending, Number(keeper.ledger!.horizon)]).toEqual([waitMs, null, Number(id) + 1]);
  }
  const { ledger } = keeper;
  await next();
  expect(keeper.ledger).toBe(ledger);
});

test("a table is read once the advice for each missing privilege has been followed (CP1 CP21)", async () => {
  await db.run(
    "CREATE SCHEMA s",
    tables("s.t"),
    "ALTER TABLE s.t ENABLE ROW LEVEL SECURITY; CREATE PUBLICATION dbz_publication FOR TABLE s.t",
  );
  const { opened, problems, next, read } = await watching({ ...READER, ...EARLIER });
  expect(opened.unreadable).toEqual(new Set([await db.oidOf("s.t")]));
  for (const fix of ["USAGE", "SELECT", "BYPASSRLS"]) {
    expect([await read(), problems()]).toEqual([[], [naming("s.t", fix)]]);
    await db.run(problems()[0]!.split("run ")[1]!);
    await next();
  }
  expect([await read(), problems()]).toEqual([["r t 1"], []]);
});

test("only the user's own new tables are published, and a privilege lost before a read causes a retry", async () => {
  await db.run("GRANT CREATE ON DATABASE postgres TO reader");
  const { compare, next, problems } = await watching(READER);
  await db.run(tables("mine", "theirs"), "ALTER TABLE mine OWNER TO reader");
  await compare();
  expect([await db.published(), problems()]).toEqual([["mine"], [naming("public.theirs", "ADD TABLE")]]);
  await db.run("REVOKE ALL ON mine FROM reader");
  await expect(next()).rejects.toMatchObject({ retriable: true, cause: { code: "42501" } });
});

test("a check or read that outlasts its connection has no effect", async () => {
  const { watch, keeper, open, next, compare, outcomes } = await watching();
  const interrupted = () => {
    const running = next();
    watch.close();
    return running;
  };
  await db.run(tables("t"));
  expect([await interrupted(), keeper.pending, watch.isReading]).toEqual([[], null, false]);
  await open();
  await compare();
  expect([await interrupted(), outcomes()]).toEqual([[], ["read"]]);
});

test("a table without a key is read once the changes left to the read are visible (CP24)", async () => {
  const { watch, keeper, next, read } = await watching({ "snapshot.fetch.size": "1" });
  await db.run(KEYLESS, "INSERT INTO log VALUES (2)");
  await next(0n);
  const commit = await db.begin("SELECT pg_current_xact_id()");
  const [id] = await db.run("SELECT backend_xid FROM pg_stat_activity WHERE backend_xid IS NOT NULL");
  const relation = { ...relationOf(["id"]), ...(await db.nameOf("log")) };
  const isSent = () => watch.overlap.admits(changeOf({ relation }, { id: Number(id) }), shapeOf(["id int4"], {}, []));
  expect([isSent(), await next().then(read)]).toEqual([false, []]);
  expect(await db.run("SELECT state FROM pg_stat_activity WHERE application_name = 'vitrine-connect'")).toEqual([
    "idle",
  ]);
  await commit();
  await next();
  expect([(await next()).length, keeper.ledger!.startedOids]).toEqual([1, [relation.oid]]);
  expect([await read(), isSent()]).toEqual([["r log 2"], false]);
  await next();
  expect(keeper.ledger!.cuts).toEqual([]);
});

test("the read of an empty table ends without records", async () => {
  const { compare, read, outcomes } = await watching();
  await db.run("CREATE TABLE t (id int PRIMARY KEY)");
  await compare();
  expect([await read(), outcomes()]).toEqual([[""], [""]]);
});

test("a repeated snapshot affects filled tables without a key, and a gap all tables (CP15 CP25)", async () => {
  await db.run(KEYLESS, KEYLESS.replaceAll("log", "void"), "TRUNCATE void", tables("t"));
  const { open, outcomes, keeper } = await watching(REREADS);
  expect(outcomes()).toEqual(["", "", ""]);
  await open({ takesSnapshot: true });
  expect(outcomes()).toEqual(["empty", "", ""]);
  await open({ takesSnapshot: true, gap: "of a failover" });
  expect([outcomes(), keeper.ledger!.repair]).toEqual([
    ["", "", ""],
    { id: 2, reason: "of a failover", needsEmptyCopy: true },
  ]);
  expect((await watching(REREADS, { isNew: true })).outcomes()).toEqual(["", "", ""]);
  expect((await watching(REREADS, { takesSnapshot: true })).outcomes()).toEqual(["empty", "", ""]);
});
