/** A busy `vitrine produce` pipe, while its cluster restarts or loses processes. */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";

const LINES_PER_WRITE = 50;
/** Bounds the load. A test that reached it would no longer have a busy pipe, and fails. */
const LINES_MAX = 2_000_000;

test.each([1, 3])("NU1 with --brokers %i, each line is stored once and in order", async (brokers) => {
  const cwd = mkdtempSync(join(tmpdir(), "vitrine-produce-restart-"));
  const { run, start } = await commandLine(() => ({ cwd }));
  const succeed = async (line: string) => {
    const result = await run(line.split(" "));
    expect(result.code, result.stderr).toBe(0);
    return result.stdout;
  };
  onTestFinished(async () => {
    await run(["down"]);
    rmSync(cwd, { recursive: true, force: true });
  });
  await succeed(`up --detach --brokers ${brokers} --port 0 --topic lines:3 --ready-file ready.json`);
  const ready = () => JSON.parse(readFileSync(join(cwd, "ready.json"), "utf8")) as { gateway: string; token: string };
  const storedCount = async () => {
    const response = await fetch(`${ready().gateway}/topics/lines/records?offset=latest`);
    const { high_watermark: ends } = (await response.json()) as { high_watermark: Record<string, number> };
    return Object.values(ends).reduce((sum, end) => sum + end, 0);
  };

  const producer = start(["produce", "lines", "--format", "envelopes", "--json"]);
  onTestFinished(() => void producer.child.kill("SIGKILL"));
  let sentCount = 0;
  const feed = setInterval(() => {
    if (producer.child.stdin.writableNeedDrain || sentCount >= LINES_MAX) return;
    const numbers = Array.from({ length: LINES_PER_WRITE }, () => sentCount++);
    producer.child.stdin.write(numbers.map((n) => `{"key":${n % 2 ? n % 100 : null},"value":${n}}\n`).join(""));
  }, 5);
  onTestFinished(() => clearInterval(feed));
  const progress = async () => {
    const wanted = sentCount + 1;
    const hasEnded = () => producer.child.exitCode !== null;
    await waitFor(async () => hasEnded() || (await storedCount().catch(() => 0)) >= wanted, { what: producer.stderr });
    expect(hasEnded(), producer.stderr()).toBe(false);
  };

  await progress();
  await succeed("restart");
  await progress();
  for (const action of brokers === 1 ? [] : ["restart", "kill"]) {
    const request = { method: "POST", headers: { authorization: `Bearer ${ready().token}` } };
    expect((await fetch(`${ready().gateway}/brokers/1/${action}`, request)).ok).toBe(true);
    await progress();
  }
  clearInterval(feed);
  producer.child.stdin.end();
  await once(producer.child, "close");
  expect(JSON.parse(producer.stdout()), producer.stderr()).toMatchObject({ complete: true, written: sentCount });

  const ascending = (a: number, b: number) => a - b;
  const partitions: number[][] = [];
  for (const partition of [0, 1, 2])
    partitions.push((await succeed(`consume lines -e -p ${partition}`)).trimEnd().split("\n").map(Number));
  const all = partitions.flat().toSorted(ascending);
  expect([all.length, all.findIndex((n, at) => n !== at)]).toEqual([sentCount, -1]);
  expect(partitions.map((one) => one.every((n, at) => at === 0 || n > one[at - 1]!))).toEqual([true, true, true]);
});
