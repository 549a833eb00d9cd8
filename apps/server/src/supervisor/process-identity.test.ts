import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { isAlive } from "./process-identity.ts";

const ROUNDS = 100;

test("a process that has exited never appears alive while its parent reaps it", async ({ skip }) => {
  skip(process.platform === "win32", "needs a POSIX shell");
  // One shell starts all children, because a fork of this large process is slow.
  const script = `for round in ${"x ".repeat(ROUNDS)}; do sleep 60 & echo $!; wait; done`;
  const parent = spawn("sh", ["-c", script], { stdio: ["ignore", "pipe", "ignore"] });
  onTestFinished(() => void parent.kill("SIGKILL"));
  let rounds = 0;
  for await (const line of createInterface(parent.stdout)) {
    const pid = Number(line);
    rounds += 1;
    expect(isAlive(pid)).toBe(true);
    process.kill(pid, "SIGKILL");
    const deadlineMs = performance.now() + 10_000;
    // Reaping takes microseconds, so only a busy loop can observe it.
    while (isAlive(pid) && performance.now() < deadlineMs);
    expect(Array.from({ length: 50 }, () => isAlive(pid))).not.toContain(true);
  }
  expect(rounds).toBe(ROUNDS);
});
