import { chmodSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tables, useDatabase } from "../../test/cdc-database.ts";
import { contextOf } from "../../test/cdc-samples.ts";
import { startTask } from "../../test/cdc-task.ts";
import { ChunkReader } from "./incremental/chunk-reader.ts";

const db = useDatabase();

test("a standby serves no exact reads, and once promoted resumes only within its history (IO58)", async () => {
  const directory = String((await db.run(tables("t"), "SHOW data_directory"))[0]);
  const first = await startTask(db);
  await first.next();
  await first.stop();
  writeFileSync(join(directory, "standby.signal"), "");
  await db.restart();
  const resumed = (settings = {}) => startTask(db, settings, first.offset);
  await expect((await resumed({ "snapshot.mode": "replica" })).next()).rejects.toThrow("standby");
  const { rules, config } = contextOf();
  const request = { oid: await db.oidOf("t"), table: "t", filter: null, surrogateKey: null, cursor: null, rows: 0 };
  await expect(new ChunkReader(await db.open(), rules, config).read(request)).rejects.toThrow("standby");

  await db.run("SELECT pg_promote()", "INSERT INTO t VALUES (2)");
  const second = await resumed();
  expect([await second.next(), second.offset!["timeline"]]).toEqual([["c t 2"], 2]);
  await db.disconnectOthers();
  const history = join(directory, "pg_wal/00000002.history");
  chmodSync(history, 0);
  await expect((await resumed()).next()).rejects.toThrow("00000002.history");
  await db.disconnectOthers();
  rmSync(history);
  await expect((await resumed()).next()).rejects.toThrow(/timeline 1 .* timeline 2/);
});
