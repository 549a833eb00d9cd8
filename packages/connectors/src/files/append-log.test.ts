/** IO14a. A task that stops without a commit leaves what a crash leaves. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startSink } from "@vitrine/connect/testing";
import { randomBelow, seededRandom } from "@vitrine/core";
import { afterEach, beforeEach, expect, test } from "vitest";
import { fileSink } from "./index.ts";

let directory = "";
let file = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "vitrine-append-log-"));
  file = join(directory, "out");
});
afterEach(() => rmSync(directory, { recursive: true }));

const lines = () => readFileSync(file, "utf8").split("\n").slice(0, -1);

async function run(offsets: readonly number[], ending: "commit" | "crash", topicId = "a") {
  const sink = await startSink(fileSink, { file });
  await sink.put(offsets.map((offset) => ({ offset, topicId, value: { value: `${topicId}${offset}` } })));
  if (ending === "commit") await sink.commit();
  await sink.stop();
}

test.each([1, 2, 3])("each record is one line despite crashes within appends, with seed %d", async (seed) => {
  const random = seededRandom(seed);
  writeFileSync(file, "");
  let committed = [0, 0];
  const greatest = [0, 0];
  for (let task = 0; task < 20; task++) {
    const sink = await startSink(fileSink, { file, format: "csv" });
    const next = [...committed];
    let lastStart = Infinity;
    for (let puts = 1 + randomBelow(random, 4); puts > 0; puts--) {
      const records = Array.from({ length: 1 + randomBelow(random, 5) }, () => {
        const partition = randomBelow(random, 2);
        const offset = next[partition]!++;
        return { partition, offset, value: { value: { partition, offset } } };
      });
      const sizeBytes = statSync(file).size;
      await sink.put(records);
      // After the first put of a task, the file may also have grown by an interrupted append.
      lastStart = lastStart === Infinity ? statSync(file).size : sizeBytes;
      for (const partition of [0, 1]) greatest[partition] = Math.max(greatest[partition]!, next[partition]!);
      if (randomBelow(random, 3) > 0) continue;
      await sink.commit();
      [committed, lastStart] = [[...next], statSync(file).size];
    }
    await sink.stop();
    if (task < 19) truncateSync(file, lastStart + randomBelow(random, statSync(file).size - lastStart + 1));
  }
  const [header, ...rows] = lines();
  const expected = greatest.flatMap((count, partition) =>
    Array.from({ length: count }, (_, at) => `${partition},${at}`),
  );
  expect([header, rows.toSorted((one, other) => one[0]!.localeCompare(other[0]!))]).toEqual([
    "partition,offset",
    expected,
  ]);
});

test.each(["cut", "mixed"])("an entry that a crash has left %s gives way to the previous one", async (damage) => {
  const sink = await startSink(fileSink, { file });
  for (const value of ["a long first line", "a1", "a2"]) await sink.put([{ topicId: "a", value: { value } }]);
  await sink.stop();
  truncateSync(file, statSync(file).size - "a2\n".length);
  const hidden = readdirSync(directory).filter((name) => name !== "out");
  const newest = hidden.map((name) => join(directory, name)).find((path) => readFileSync(path).includes("\na2\n"))!;
  const stored = readFileSync(newest);
  const at = stored.indexOf("\na2\n");
  writeFileSync(newest, damage === "cut" ? stored.subarray(0, at - 5) : stored.fill("x", at + 1, at + 2));
  await run([0, 1, 2, 3], "commit");
  expect(lines()).toEqual(["a long first line", "a1", "a2", "a3"]);
  expect(readdirSync(directory)).toEqual(["out"]);
});

test("a commit leaves only the file, and offsets that are reset are written again", async () => {
  await run([0, 1], "commit");
  expect(readdirSync(directory)).toEqual(["out"]);
  await run([2], "crash");
  await run([1, 2], "commit");
  expect(lines()).toEqual(["a0", "a1", "a2", "a1", "a2"]);
});

test("the records of a recreated topic are not skipped", async () => {
  await run([0], "crash");
  await run([0], "commit", "b");
  expect(lines()).toEqual(["a0", "b0"]);
});

test("a file that was changed after the crash gets the records again", async () => {
  await run([0], "crash");
  writeFileSync(file, "other\n");
  await run([0], "commit");
  expect(lines()).toEqual(["other", "a0"]);
});
