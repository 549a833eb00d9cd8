import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { dataFile } from "../../../test/sqlite/damaged-directory.ts";
import { LOG } from "../../../test/sqlite/local-storage.ts";
import { stoppedCopy, threeFiles } from "../../../test/sqlite/stopped-copy.ts";
import { blockingClock } from "../../../test/sqlite/system-calls.ts";
import { CLEAN_SHUTDOWN_FILE } from "../files/file-names.ts";
import { BACKUP_REPLY_FILE, BACKUP_REQUEST_FILE, readBackupMessage, writeBackupMessage } from "./backup-pause.ts";
import { LocalCutNode } from "./cut-node.ts";

function startCut() {
  const dir = stoppedCopy(threeFiles());
  const node = new LocalCutNode(dir);
  onTestFinished(() => node.release());
  const request = () => readBackupMessage(join(dir, BACKUP_REQUEST_FILE));
  const confirm = (other = {}) => writeBackupMessage(join(dir, BACKUP_REPLY_FILE), { ...request()!, ...other });
  return {
    dir,
    node,
    request,
    confirm,
    clock: blockingClock(),
    held: () => node.snapshot.files.map(({ name }) => name),
  };
}

test("a running node is captured only once it has paused, and is then resumed", async () => {
  const { node, request, confirm, held } = startCut();
  const prepared = node.prepare(true);
  confirm();
  expect([await prepared, request()?.step]).toEqual([true, "prepare"]);
  await node.holdSealed();
  const captured = node.capture();
  expect([request()?.step, held()]).toEqual(["pause", [dataFile(2), dataFile(1)]]);
  confirm();
  await captured;
  expect([dataFile(3), CLEAN_SHUTDOWN_FILE].map((name) => held().includes(name))).toEqual([true, false]);
  expect([await node.isCurrent(), await node.logEnds()]).toEqual([true, [[`orders-17 ${LOG.topicId}`, 6]]]);
  await node.resume();
  await node.release();
  expect([request(), held()]).toEqual([null, []]);
});

test.each([{ id: "other" }, { step: "pause" }])(
  "a node whose reply has %j counts as stopped after 2 s",
  async (other) => {
    const { node, request, confirm, clock, held } = startCut();
    const prepared = node.prepare(true);
    confirm(other);
    clock.elapsedMs = 2_000;
    expect(await prepared).toBe(false);
    await node.capture();
    expect([request()?.step, held().includes(CLEAN_SHUTDOWN_FILE)]).toEqual(["prepare", true]);
  },
);

test("a backup waits for no stopped or unwritable node, and leaves another backup's request", async () => {
  const { dir, node, request } = startCut();
  await node.resume();
  expect([await node.prepare(false), await new LocalCutNode(join(dir, "missing")).prepare(true)]).toEqual([
    false,
    false,
  ]);
  await new LocalCutNode(dir).prepare(false);
  await node.resume();
  expect(request()).not.toBeNull();
});
