import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { inspectLock, LOCK_NAME, readLock, takeLock } from "./cluster-lock.ts";
import { isSameProcess, processIdentity } from "../supervisor/process-identity.ts";

const base = mkdtempSync(join(tmpdir(), "vitrine-lock-"));
const fresh = () => mkdtempSync(join(base, "d"));

afterAll(() => rmSync(base, { recursive: true, force: true }));

test("a lock can be acquired and read, and releasing it leaves no files", () => {
  const dir = fresh();
  const lock = takeLock(dir);
  if ("heldBy" in lock) throw new Error("held");
  lock.recordProcesses([process.pid], null);
  expect(readLock(dir)).toMatchObject({ pid: process.pid, ready: null, processes: [{ pid: process.pid }] });
  expect(readdirSync(dir)).toEqual([LOCK_NAME]);
  lock.release();
  expect(readdirSync(dir)).toEqual([]);
});

test("a truncated lock file does not block a start", () => {
  for (const text of ["", '{"pid":12', "[]"]) {
    const dir = fresh();
    writeFileSync(join(dir, LOCK_NAME), text);
    expect("heldBy" in takeLock(dir)).toBe(false);
  }
});

test("an unreadable lock is an error, not a missing lock", () => {
  const dir = fresh();
  expect(inspectLock(dir)).toEqual({ ok: true, value: null });
  expect(inspectLock(join(dir, "not", "there"))).toEqual({ ok: true, value: null });
  // Even root cannot read a directory as a file.
  mkdirSync(join(dir, LOCK_NAME));
  expect(inspectLock(dir)).toEqual({ ok: false, message: expect.stringContaining("cluster.lock (EISDIR)") });
});

test("a running supervisor keeps its lock, and a lock whose pid was reused is taken over", () => {
  const dir = fresh();
  const pid = process.ppid;
  writeFileSync(join(dir, LOCK_NAME), JSON.stringify({ pid, identity: processIdentity(pid), processes: [] }));
  expect(takeLock(dir)).toEqual({ heldBy: pid });
  writeFileSync(join(dir, LOCK_NAME), JSON.stringify({ pid, identity: "started-1", processes: [] }));
  expect("heldBy" in takeLock(dir)).toBe(false);
});

test("a lock is ignored in a copied directory, and stays valid in a moved one", () => {
  const dir = fresh();
  if ("heldBy" in takeLock(dir)) throw new Error("held");
  // Uses another running process, because a process is not blocked by its own lock.
  const pid = process.ppid;
  const lock = { ...readLock(dir), pid, identity: processIdentity(pid) };
  writeFileSync(join(dir, LOCK_NAME), JSON.stringify(lock));
  const copy = fresh();
  cpSync(dir, copy, { recursive: true });
  expect(readLock(copy)).toBeNull();
  expect(takeLock(copy)).toMatchObject({ leftovers: [] });

  const moved = `${dir}-moved`;
  renameSync(dir, moved);
  expect(takeLock(moved)).toEqual({ heldBy: pid });
});

const hasPs = spawnSync("ps", ["-o", "lstart=", "-p", String(process.pid)]).status === 0;

test("without /proc, a process that started after the lock was written counts as a different one", ({ skip }) => {
  skip(!hasPs, "ps is not installed");
  expect(isSameProcess(process.pid, `alive-at-${Date.now()}`)).toBe(true);
  expect(isSameProcess(process.pid, `alive-at-${performance.timeOrigin - 60_000}`)).toBe(false);
});
