import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { askLock, LOCK_NAME, readLock, takeLock } from "./cluster-lock.ts";
import { isSameProcess, processIdentity } from "../supervisor/process-identity.ts";

const base = mkdtempSync(join(tmpdir(), "vitrine-lock-"));
const fresh = () => mkdtempSync(join(base, "d"));

afterAll(() => rmSync(base, { recursive: true, force: true }));

test("a lock is taken, read, and given back without a trace", () => {
  const dir = fresh();
  const lock = takeLock(dir);
  if ("heldBy" in lock) throw new Error("held");
  lock.note([process.pid], null);
  expect(readLock(dir)).toMatchObject({ pid: process.pid, ready: null, processes: [{ pid: process.pid }] });
  expect(readdirSync(dir)).toEqual([LOCK_NAME]);
  lock.release();
  expect(readdirSync(dir)).toEqual([]);
});

test("half a lock, left by a power cut, stops nobody", () => {
  for (const text of ["", '{"pid":12', "[]"]) {
    const dir = fresh();
    writeFileSync(join(dir, LOCK_NAME), text);
    expect("heldBy" in takeLock(dir)).toBe(false);
  }
});

test("a lock that cannot be read is not taken for none", () => {
  const dir = fresh();
  expect(askLock(dir)).toEqual({ ok: true, value: null });
  expect(askLock(join(dir, "not", "there"))).toEqual({ ok: true, value: null });
  // Root may read every file, but no directory as one.
  mkdirSync(join(dir, LOCK_NAME));
  expect(askLock(dir)).toEqual({ ok: false, sentence: expect.stringContaining("cluster.lock (EISDIR)") });
});

test("a living supervisor's lock stays; one whose pid belongs to somebody else by now is taken over", () => {
  const dir = fresh();
  const pid = process.ppid;
  writeFileSync(join(dir, LOCK_NAME), JSON.stringify({ pid, identity: processIdentity(pid), processes: [] }));
  expect(takeLock(dir)).toEqual({ heldBy: pid });
  writeFileSync(join(dir, LOCK_NAME), JSON.stringify({ pid, identity: "started-1", processes: [] }));
  expect("heldBy" in takeLock(dir)).toBe(false);
});

test("a lock that was copied with its directory says nothing of the copy; one that was moved with it goes on", () => {
  const dir = fresh();
  if ("heldBy" in takeLock(dir)) throw new Error("held");
  // Another living process in our place: our own lock would not stop us.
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

test("where a process's start time has to be asked for, a pid that began after the note is another's", ({ skip }) => {
  skip(!hasPs, "ps is not installed");
  expect(isSameProcess(process.pid, `alive-at-${Date.now()}`)).toBe(true);
  expect(isSameProcess(process.pid, `alive-at-${performance.timeOrigin - 60_000}`)).toBe(false);
});
