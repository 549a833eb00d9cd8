import { once } from "node:events";
import { existsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { expect, test, vi } from "vitest";
import { batchesAt, LocalStorage, MIB } from "../../../test/sqlite/local-storage.ts";
import { Checkpointer } from "./checkpointer.ts";

test("a WAL is checkpointed at its size limit, one at a time, and only a failure of the disk is reported", async () => {
  const local = new LocalStorage().append(batchesAt([0], { sizeBytes: 100_000 }));
  const file = local.activeFile();
  const failures: string[] = [];
  const options = { ...local.shards.options, checkpointPages: 17, readRetryMs: 0 };
  const checkpointer = new Checkpointer(options, (reason) => failures.push(reason));
  const post = vi.spyOn(Worker.prototype, "postMessage");
  const response = () => once(post.mock.contexts[0] as Worker, "message");
  /** Each commit counts as eight pages besides its batches. */
  const requests = (path: string, bytes: number) => {
    const before = post.mock.calls.length;
    checkpointer.recordCommit({ path }, bytes);
    return post.mock.calls.length > before;
  };
  requests(file.path, 0);
  checkpointer.release(file.path);
  expect(post).not.toHaveBeenCalled();
  expect([requests(file.path, 4096), requests(file.path, 0), requests("other", MIB)]).toEqual([false, true, false]);
  expect(await response()).toEqual([{ type: "done", path: file.path }]);
  expect(statSync(file.path).size).toBe(file.sizeBytes);
  expect([requests(file.path, 4095), requests(file.path, 0)]).toEqual([false, false]);
  expect(requests(file.path, 0)).toBe(true);
  await response();

  local.rotate();
  checkpointer.release(file.path);
  const [deleted, damaged] = [join(local.dir, "deleted.db"), join(local.dir, "damaged.db")];
  writeFileSync(damaged, "not a database".repeat(100));
  for (const [path, type] of [
    [deleted, "done"],
    [damaged, "failed"],
  ] as const) {
    requests(path, MIB);
    expect(await response()).toMatchObject([{ type, path }]);
  }
  expect([existsSync(`${file.path}-wal`), existsSync(deleted)]).toEqual([false, false]);
  await checkpointer.close();
  expect(post.mock.contexts[0]).toHaveProperty("threadId", -1);
  expect([requests(file.path, MIB), failures]).toEqual([false, [expect.stringMatching(/damaged\.db.*SQLITE_NOTADB/)]]);
});
