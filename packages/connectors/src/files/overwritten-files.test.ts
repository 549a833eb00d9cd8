import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { startSink, startSource, type TestedSource } from "@vitrine/connect/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { fileSink, fileSource } from "./index.ts";

let directory = "";
let file = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "vitrine-overwritten-"));
  file = join(directory, "stock.csv");
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const start = (more: Record<string, string> = {}, offsets: TestedSource["offsets"] = new Map()) =>
  startSource(fileSource, { topic: "t", file, "poll.interval.ms": "1", ...more }, { offsets });
const values = async (source: TestedSource, count: number) =>
  (await source.next(count)).map(({ value }) => value.value);

/** Longer than the tail checksum, so that a change in the middle shows only in the checksum of the whole. */
const OLD = Array.from({ length: 200 }, (_, i) => `item-${i}`.padEnd(60, "."));
const changed = OLD.with(100, OLD[100]!.toUpperCase());

describe.each(["running", "stopped"])("IO11 while the source is %s", (state) => {
  test.each([
    ["shorter", OLD.slice(0, 150)],
    ["equally long", changed],
    ["longer", [...changed, "new"]],
  ])("a %s export with the same beginning is read from its beginning", async (_, items) => {
    writeFileSync(file, `item\n${OLD.join("\n")}\n`);
    let source = await start({ format: "csv" });
    await source.next(OLD.length);
    if (state === "stopped") await source.stop();
    writeFileSync(file, `item\n${items.join("\n")}\n`);
    if (state === "stopped") source = await start({ format: "csv" }, source.offsets);
    expect(await values(source, 1)).toEqual(items.map((item) => ({ item })));
    await source.stop();
  });

  test("a last line that is continued is written again in full, and a split CR LF is one line break", async () => {
    writeFileSync(file, "a\nb");
    let source = await start({ "last.line.wait.ms": "0" });
    expect(await values(source, 2)).toEqual(["a", "b"]);
    for (const [appended, expected] of [
      ["c\r", "bc"],
      ["\nd", "d"],
      ["\r\ne\n", "e"],
    ]) {
      if (state === "stopped") await source.stop();
      appendFileSync(file, appended!);
      if (state === "stopped") source = await start({ "last.line.wait.ms": "0" }, source.offsets);
      expect(await values(source, 1)).toEqual([expected]);
    }
    await source.stop();
  });
});

test("IO11 a large file is not read again when it is appended to, but is when it is overwritten", async () => {
  const line = `${"x".repeat(99_999)}\n`;
  writeFileSync(file, line.repeat(15));
  const source = await start();
  await source.next(15);
  appendFileSync(file, "appended\n");
  expect(await values(source, 1)).toEqual(["appended"]);
  writeFileSync(file, `y${line.repeat(15).slice(1)}appended\n`);
  expect((await values(source, 16))[0]).toMatch(/^yx/);
  await source.stop();
});

test("IO1 an offset of the previous release resumes, and then protects against overwriting", async () => {
  writeFileSync(file, "id,name\n1,a\n2,b\n3,c\n");
  const stored = { filename: file, position: 16, headBytes: 12, headCrc32: crc32("id,name\n1,a\n") };
  const partition = JSON.stringify({ inode: String(statSync(file, { bigint: true }).ino) });
  const source = await start({ format: "csv" }, new Map([[partition, stored]]));
  expect(await values(source, 1)).toEqual([{ id: "3", name: "c" }]);
  writeFileSync(file, "id,name\n1,a\n2,x\n3,c\n");
  expect(await values(source, 1)).toHaveLength(3);
  await source.stop();
});

test("IO14 the sink follows the columns of a file that was overwritten, with a tab as the separator", async () => {
  const sink = await startSink(fileSink, { file, format: "csv", "csv.separator.char": "\t" });
  const row = { value: { value: { a: 1, b: 2 } } };
  await sink.put([row]);
  writeFileSync(file, "\uFEFFb\ta\r\n");
  await sink.put([row]);
  await sink.stop();
  expect(readFileSync(file, "utf8")).toBe("\uFEFFb\ta\r\n2\t1\n");
});

test("IO18 the sink writes bytes unchanged, and rejects a string that UTF-8 cannot encode", async () => {
  const sink = await startSink(fileSink, { file });
  await sink.put([Buffer.of(0xff, 0), "\ud800", "é"].map((value) => ({ value: { value } })));
  await sink.stop();
  expect(readFileSync(file, "hex")).toBe("ff000ac3a90a");
  expect(sink.reported.map(({ error }) => error.message)).toEqual([expect.stringContaining("unpaired surrogate")]);
});
