import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test } from "vitest";
import { isAlive } from "./process-identity.ts";

test("a process that has exited never appears alive while its parent reaps it", async ({ skip }) => {
  skip(process.platform === "win32", "needs a POSIX shell");
  for (let round = 0; round < 100; round++) {
    const parent = spawn("sh", ["-c", "sleep 60 & echo $!; wait"]);
    const pid = Number(String(await once(parent.stdout, "data")));
    expect(isAlive(pid)).toBe(true);
    process.kill(pid, "SIGKILL");
    const deadlineMs = performance.now() + 10_000;
    // Reaping takes microseconds, so only a busy loop can observe it.
    while (isAlive(pid) && performance.now() < deadlineMs);
    expect(Array.from({ length: 50 }, () => isAlive(pid))).not.toContain(true);
  }
});
