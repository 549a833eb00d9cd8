/** Observes and fails the system calls of the test's own thread, until the test ends. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { basename } from "node:path";
import { onTestFinished, vi } from "vitest";

export function systemError(code: string, syscall = "read"): Error {
  return Object.assign(new Error(code), { code, syscall });
}

export function throwing(error: Error): () => never {
  return () => {
    throw error;
  };
}

/** Makes a spy on a built-in module apply to its named imports too. */
export function imported<Spy extends { mockRestore(): void }>(spy: Spy): Spy {
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return spy;
}

/** Replaces the monotonic clock with one that only the test and blocking pauses advance. */
export function blockingClock(onPause = () => {}): { elapsedMs: number } {
  const clock = { elapsedMs: 0 };
  vi.spyOn(performance, "now").mockImplementation(() => 1_000_000 + clock.elapsedMs);
  vi.spyOn(Atomics, "wait").mockImplementation((_array, _index, _value, ms = 0) => {
    clock.elapsedMs += ms;
    onPause();
    return "timed-out";
  });
  onTestFinished(() => void vi.restoreAllMocks());
  return clock;
}

/** The names of the files and directories that `step` syncs, other than through SQLite. */
export function syncedBy(step: () => void): string[] {
  const synced: string[] = [];
  const open = imported(vi.spyOn(fs, "openSync"));
  for (const call of ["fsyncSync", "fdatasyncSync"] as const)
    imported(vi.spyOn(fs, call)).mockImplementation((fd) => {
      const at = open.mock.results.findLastIndex(({ value }) => value === fd);
      synced.push(basename(String(open.mock.calls[at]?.[0])));
    });
  step();
  return [...synced];
}

/** The files below `dir` that this process has open. Only Linux reports any. */
export function openFilesIn(dir: string): string[] {
  return (fs.existsSync("/proc/self/fd") ? fs.readdirSync("/proc/self/fd") : []).flatMap((fd) => {
    try {
      return [fs.readlinkSync(`/proc/self/fd/${fd}`)].filter((path) => path.startsWith(dir));
    } catch {
      return [];
    }
  });
}

/** Fails every plain read at this position of any file with EIO. */
export function failReadsAt(position: number): void {
  const { readSync } = fs;
  imported(vi.spyOn(fs, "readSync")).mockImplementation((...args: unknown[]) => {
    if (args[4] === position) throw systemError("EIO");
    return Reflect.apply(readSync, fs, args) as number;
  });
}
