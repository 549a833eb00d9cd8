/** DF17: another connection's lock is waited for, and reported as a lock. */
import { join } from "node:path";
import Database from "better-sqlite3";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { dataFile } from "../../../test/sqlite/damaged-directory.ts";
import { descriptor, openInFreshDir } from "../../../test/sqlite/open-store.ts";
import { openSqliteDisk } from "../open-disk.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));
beforeEach(async () => {
  const store = await open();
  await store.append(descriptor(), makeBatch({ baseOffset: 0 }));
  await store.close();
});

function lock(name: string): Database.Database {
  const db = new Database(join(dir, name)).exec("BEGIN IMMEDIATE");
  onTestFinished(() => void db.close());
  return db;
}

test.each([dataFile(1), "metadata.db"])("DF17 a start fails if %s stays locked, and loses nothing", async (name) => {
  const shell = lock(name);
  await expect(open({ lockWaitMs: 20 })).rejects.toThrow(`${name} is locked by another process`);
  shell.close();
  expect((await open()).store.cleanShutdown).toBe(true);
});

test("DF17 a start names the locked file, and continues when it is released", async () => {
  const shell = lock(dataFile(1));
  const messages: string[] = [];
  const logger = (_level: string, message: string) => {
    if (messages.push(message)) shell.close();
  };
  const disk = await openSqliteDisk({ dir, durability: "fsync", ephemeral: true, lockWaitMs: 3_000, logger });
  await disk.abandon();
  expect(messages).toContainEqual(expect.stringMatching(/000001\.db is locked .* waits up to 3 s/));
});

test("DF17 a write names the locked file, and is committed when it is released", async () => {
  const store = await open({ lockWaitMs: 3_000 });
  const shell = lock(dataFile(1));
  const written = store.append(descriptor(), makeBatch({ baseOffset: 1 }));
  await expect.poll(() => store.logger.join()).toMatch(/000001\.db is locked/);
  shell.close();
  await written;
  expect([store.store.health.state, await store.offsets(descriptor())]).toEqual(["online", [0, 1]]);
});

test("DF17 a lock that outlasts the wait is not reported as a failed disk", async () => {
  const store = await open({ lockWaitMs: 20 });
  lock(dataFile(1));
  await store.append(descriptor(), makeBatch({ baseOffset: 1 }));
  expect(store.events.at(-1)).toEqual({ type: "failed", reason: expect.stringMatching(/000001\.db is locked/) });
  expect(store.logger.join()).not.toMatch(/disk|damage/);
});
