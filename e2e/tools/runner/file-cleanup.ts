/** Restores the state that unit test files share when they run in one thread. */
import { vi } from "vitest";
import { trackTimers } from "./leftover-timers.ts";

const cleanups: (() => unknown)[] = [];

/** For harnesses. A module is evaluated once per thread, so its own `afterAll` would run for the first file only. */
export function afterFile(cleanup: () => unknown): void {
  cleanups.push(cleanup);
}

/** Returns the function that cleans up after the file. */
export function beginFile(): () => Promise<void> {
  const env = { ...process.env };
  const cancelTimers = trackTimers();
  return async () => {
    // A spy on a fake timer function restores the fake, so spies go first.
    vi.restoreAllMocks().useRealTimers().unstubAllGlobals().unstubAllEnvs();
    for (const name of Object.keys(process.env)) if (!Object.hasOwn(env, name)) delete process.env[name];
    Object.assign(process.env, env);
    try {
      await Promise.all(cleanups.splice(0).map((cleanup) => cleanup()));
    } finally {
      cancelTimers();
    }
  };
}
