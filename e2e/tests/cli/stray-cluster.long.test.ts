/** The repair of a stray cluster that the real `up` of release 0.5.0 has started in a host's directory. Needs Linux. */
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { startProgram } from "../../fixtures/cluster/command-line.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const current = await vitrineEntry();
const prerequisite =
  process.platform === "linux" ? earlierRelease("0.5.0") : { ok: false as const, reason: "needs Linux" };

const commandsIn = (text: string) => Array.from(text.matchAll(/`[^`]*?vitrine ([^`]+)`/g), (one) => one[1]!.split(" "));

/** Returns the exit code and the output. A host that becomes ready counts as 0, and keeps running. */
async function outcomeOf(entry: string, args: readonly string[], input = ""): Promise<string> {
  const { child, stdout, stderr, finished } = startProgram(process.execPath, [entry, ...args]);
  child.stdin.end(input);
  let isDone = false;
  void finished.then(() => (isDone = true));
  await waitFor(() => isDone || stdout().includes("The host is ready"), { what: args.join(" "), timeoutMs: 120_000 });
  return `${child.exitCode ?? 0} ${stdout()}${stderr()}`;
}

async function succeed(entry: string, args: readonly string[], input = ""): Promise<string> {
  const outcome = await outcomeOf(entry, args, input);
  expect(outcome).toMatch(/^0 /);
  return outcome;
}

async function recordsIn(dir: string): Promise<string[]> {
  const topics = (await succeed(current, ["topics", "list", "--data-dir", dir])).match(/\bof-\w+/g)!;
  const read = (topic: string) => succeed(current, ["consume", topic, "--exit-at-end", "--data-dir", dir]);
  return (await Promise.all(topics.map(read))).flatMap((output) => output.match(/record of \w+/g) ?? []);
}

describeWith(prerequisite, "a stray cluster of 0.5.0", ({ entry: earlier }) => {
  test.for(["running", "stopped"])("DK4 DK5 the printed commands recover the host and a %s one", async (state) => {
    const root = mkdtempSync(join(tmpdir(), "vitrine-stray-"));
    const name = `127.${randomInt(1, 255)}.${randomInt(255)}.1`;
    const host = join(root, name);
    onTestFinished(async () => {
      for (const dir of [host, join(host, "stray-cluster")]) await outcomeOf(current, ["down", "--data-dir", dir]);
      rmSync(root, { recursive: true, force: true, maxRetries: 20 });
    });
    const inHost = (...args: string[]) => [...args, "--data-dir", host];
    await succeed(earlier, ["bundle", "--host", name, "--port", String(bundlePort()), "--out", root]);
    await succeed(earlier, ["host", host]);
    await succeed(earlier, inHost("produce", "of-host"), "record of host\n");
    await succeed(earlier, inHost("down"));
    expect(await succeed(earlier, inHost("up", "--detach", "--port", "0"))).toContain("a new cluster");
    await succeed(earlier, inHost("produce", "of-stray"), "record of stray\n");
    if (state === "stopped") await succeed(earlier, inHost("down"));

    for (const command of [["status"], ["wait", "--timeout", "0"], ["backup", join(root, "backup")]])
      expect(await outcomeOf(current, inHost(...command))).toMatch(/^[13] .*stray cluster/s);
    const [stop, begin] = commandsIn(await outcomeOf(current, inHost("up")));
    expect(await succeed(current, stop!)).toContain(state === "running" ? "Stopped the stray cluster" : "No host");
    const [read] = commandsIn(await succeed(current, begin!));
    await succeed(current, [...read!, "--detach"]);
    expect(await recordsIn(read!.at(-1)!)).toEqual(["record of stray"]);
    expect(await recordsIn(host)).toEqual(["record of host"]);
    expect(await succeed(current, inHost("restart"))).not.toContain("stray cluster");
    expect(await recordsIn(host)).toEqual(["record of host"]);
  });
});
