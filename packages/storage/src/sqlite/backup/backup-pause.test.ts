/** The node's side of the backup protocol (L86). */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { testDir } from "../../../test/sqlite/local-storage.ts";
import { blockingClock } from "../../../test/sqlite/system-calls.ts";
import {
  BACKUP_REPLY_FILE,
  BACKUP_REQUEST_FILE,
  BackupPause,
  type BackupStep,
  readBackupMessage,
  writeBackupMessage,
} from "./backup-pause.ts";

function startNode(onPause?: () => void) {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const clock = blockingClock(onPause);
  const dir = testDir();
  const calls: string[] = [];
  const node = new BackupPause(dir, { prepare: () => calls.push("prepare"), finish: () => calls.push("finish") });
  /** Writes a request, lets the node check it once, and returns the hooks that it called. */
  const send = (step: BackupStep | null, id = "a") => {
    writeBackupMessage(join(dir, BACKUP_REQUEST_FILE), step && { id, step });
    node.poll();
    if (calls.length === 0) vi.advanceTimersByTime(2);
    return calls.splice(0);
  };
  return { dir, clock, node, send, reply: () => readBackupMessage(join(dir, BACKUP_REPLY_FILE)) };
}

test("a node prepares, and then pauses until the request is removed", () => {
  const { dir, clock, send, reply } = startNode((): void => {
    expect(reply()).toEqual({ id: "a", step: "pause" });
    if (clock.elapsedMs === 10) rmSync(join(dir, BACKUP_REQUEST_FILE));
  });
  expect([send("prepare"), send("prepare"), reply()]).toEqual([["prepare"], ["prepare"], { id: "a", step: "prepare" }]);
  expect([send("pause"), clock.elapsedMs, readdirSync(dir)]).toEqual([["prepare", "finish"], 10, []]);
});

test("a killed command pauses the node once, for 500 ms", () => {
  const { dir, clock, send } = startNode();
  send("prepare");
  send("pause");
  expect([clock.elapsedMs, readdirSync(dir), send("prepare"), send("pause")]).toEqual([500, [], [], []]);
});

test("a node stays prepared for 10 s", () => {
  const { dir, clock, send } = startNode();
  send("prepare");
  clock.elapsedMs = 9_999;
  expect(send("prepare")).toEqual(["prepare"]);
  clock.elapsedMs++;
  expect([send("prepare"), readdirSync(dir)]).toEqual([["prepare", "finish"], []]);
});

test("another backup's request ends the current one, and is served next", () => {
  const { node, send, reply } = startNode();
  send("prepare");
  expect([send("prepare", "b"), reply()]).toEqual([["finish"], null]);
  node.poll();
  expect(reply()).toEqual({ id: "b", step: "prepare" });
});

test("an unprepared node ignores a pause and a stop, and one that cannot reply gives up", () => {
  const { dir, node, send } = startNode();
  node.stop();
  expect([send(null), send("pause")]).toEqual([[], []]);
  mkdirSync(join(dir, BACKUP_REPLY_FILE));
  expect([send("prepare"), send("pause")]).toEqual([["prepare", "finish"], []]);
});

test("an unknown step or an unreadable file is no message", () => {
  const dir = testDir();
  writeFileSync(join(dir, "message"), "a stop");
  expect([readBackupMessage(join(dir, "message")), readBackupMessage(dir)]).toEqual([null, null]);
  expect(writeBackupMessage(join(dir, "missing"), null)).toBe(true);
});
