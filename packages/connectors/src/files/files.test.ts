import { appendFileSync, mkdtempSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startSink, startSource } from "@vitrine/connect/testing";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { describeSinkContract, describeSourceContract } from "../connector.contract.ts";
import { documented } from "../../test/documented.ts";
import { AppendedFile } from "./appended-file.ts";
import { findWithRotated } from "./found-files.ts";
import { fileSink, fileSource } from "./index.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "vitrine-files-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const path = (name: string) => join(directory, name);
const quick = { topic: "lines", "poll.interval.ms": "1" };

type Source = Awaited<ReturnType<typeof startSource>>;
const values = async (source: Source, count: number) => (await source.next(count)).map(({ value }) => value.value);

function harnessDirectory() {
  const home = mkdtempSync(join(tmpdir(), "vitrine-files-contract-"));
  let file = "";
  let count = 0;
  return {
    next: () => (file = join(home, `${(count += 1)}.log`)),
    current: () => file,
    [Symbol.asyncDispose]: async () => rmSync(home, { recursive: true, force: true }),
  };
}

describeSourceContract(
  "files",
  fileSource,
  async () => {
    const { next, current, ...rest } = harnessDirectory();
    return {
      ...rest,
      settings: async () => documented("FileStreamSource", { ...quick, file: next() }),
      write: async (numbers) => appendFileSync(current(), numbers.map((number) => `${number}\n`).join("")),
      read: ({ value }) => Number(value.value),
    };
  },
  { hasServer: false },
);

describeSinkContract(
  "files",
  fileSink,
  async () => {
    const { next, current, ...rest } = harnessDirectory();
    return {
      ...rest,
      isIdempotent: false,
      settings: async () => documented("FileStreamSink", { file: next() }),
      record: (number) => ({ value: { value: { number } } }),
      stored: async () =>
        readFileSync(current(), "utf8")
          .trim()
          .split("\n")
          .map((line) => (JSON.parse(line) as { number: number }).number),
    };
  },
  { hasServer: false },
);

test("IO10 an unterminated last line is read once the file is idle, and a later line break adds no record", async () => {
  writeFileSync(path("a.log"), "one\ntwo");
  const source = await startSource(fileSource, { ...quick, file: path("a.log"), "last.line.wait.ms": "0" });
  expect(await values(source, 2)).toEqual(["one", "two"]);
  appendFileSync(path("a.log"), "\nthree\n");
  expect(await values(source, 1)).toEqual(["three"]);
  await source.stop();
  const again = await startSource(fileSource, { ...quick, file: path("a.log") }, { offsets: source.offsets });
  appendFileSync(path("a.log"), "four\n");
  expect(await values(again, 1)).toEqual(["four"]);
  await again.stop();
});

function writeLongAgo(name: string, text: string): void {
  appendFileSync(path(name), text);
  utimesSync(path(name), 1, 1);
}

test("IO10 a followed file waits for its last line break, and reports that, until it is rotated", async () => {
  writeLongAgo("a.log", "one\ntw");
  const source = await startSource(fileSource, { ...quick, file: path("a.log") });
  const lines = values(source, 3);
  await expect
    .poll(() => source.problems, { interval: 2 })
    .toEqual([expect.stringContaining("a.log has no line break")]);
  writeLongAgo("a.log", "o\nthree");
  renameSync(path("a.log"), path("a.log.1"));
  expect(await lines).toEqual(["one", "two", "three"]);
  expect(source.problems).toEqual([]);
  await source.stop();
});

test.each([
  [{ format: "ndjson" }, '{"n":1}', { n: 1 }],
  [{ "cleanup.policy": "DELETE" }, "one", "one"],
])("IO10 with %j, the last line %j needs no line break", async (more, text, value) => {
  writeLongAgo("a.log", text);
  const source = await startSource(fileSource, { ...quick, "input.path": directory, ...more });
  expect(await values(source, 1)).toEqual([value]);
  await source.stop();
});

test("IO15 continuation lines join the previous record, also across a restart", async () => {
  const stack = "2026-01-01 ERROR x\n  at a\n\n  at b";
  writeFileSync(path("app.log"), `2026-01-01 INFO\n${stack}\n2026-01-02 IN`);
  const pattern = { "record.start.pattern": "^\\d{4}-", "last.line.wait.ms": "0" };
  const settings = { ...quick, file: path("app.log"), ...pattern, "batch.size": "1" };
  const source = await startSource(fileSource, settings);
  expect(await values(source, 2)).toEqual(["2026-01-01 INFO", stack]);
  await source.stop();
  appendFileSync(path("app.log"), "FO\n and more\n");
  const again = await startSource(fileSource, settings, { offsets: source.offsets });
  expect(await values(again, 1)).toEqual(["2026-01-02 INFO\n and more"]);
  appendFileSync(path("app.log"), "\n2026-01-03\n");
  expect(await values(again, 2)).toEqual(["", "2026-01-03"]);
  await again.stop();
});

test("IO11 a rotated file is read to its end before the new one", async () => {
  writeFileSync(path("app.log"), "1\n");
  const source = await startSource(fileSource, { ...quick, file: path("app.log") });
  expect(await values(source, 1)).toEqual(["1"]);
  appendFileSync(path("app.log"), "2\n");
  renameSync(path("app.log"), path("app.log.1"));
  writeFileSync(path("app.log"), "3\n");
  expect(await values(source, 2)).toEqual(["2", "3"]);
  await source.stop();
});

test("IO11 a truncated file is read from its beginning", async () => {
  writeFileSync(path("app.log"), "a long line\n");
  const source = await startSource(fileSource, { ...quick, file: path("app.log") });
  expect(await values(source, 1)).toEqual(["a long line"]);
  writeFileSync(path("app.log"), "short\n");
  expect(await values(source, 1)).toEqual(["short"]);
  await source.stop();
});

test("IO11 a new file with a reused inode is read from its beginning", async () => {
  writeFileSync(path("a.log"), "first\n");
  const source = await startSource(fileSource, { ...quick, file: path("a.log") });
  await source.next(1);
  await source.stop();
  writeFileSync(path("a.log"), "other\nlines\n");
  const again = await startSource(fileSource, { ...quick, file: path("a.log") }, { offsets: source.offsets });
  expect(await values(again, 2)).toEqual(["other", "lines"]);
  await again.stop();
});

test("IO12 files rotated while the source was stopped are read first, and older ones are skipped", async () => {
  const rotated = (name: string, text: string, age: number) => {
    writeFileSync(path(name), text);
    utimesSync(path(name), new Date(), new Date(Date.now() - age * 1000));
  };
  rotated("app.log.1", "old\n", 300);
  rotated("app.log", "1\n2\n", 200);
  const source = await startSource(fileSource, { ...quick, file: path("app.log"), "batch.size": "1" });
  expect(await values(source, 1)).toEqual(["1"]);
  await source.stop();
  renameSync(path("app.log.1"), path("app.log.3"));
  renameSync(path("app.log"), path("app.log.2"));
  rotated("app.log.1", "3\n", 100);
  writeFileSync(path("app.log"), "4\n");
  const again = await startSource(fileSource, { ...quick, file: path("app.log") }, { offsets: source.offsets });
  expect(await values(again, 3)).toEqual(["2", "3", "4"]);
  await again.stop();
});

test.each([
  [[], ["app.log"]],
  [["app.log.3"], ["app.log.3", "app.log.2", "app.log.1", "app.log"]],
  [
    ["app.log.3", "app.log.2"],
    ["app.log.2", "app.log.1", "app.log"],
  ],
  [
    ["app.log.3", "app.log.1"],
    ["app.log.1", "app.log"],
  ],
])("IO12 reading starts at the newest of the known copies %j", async (known, expected) => {
  for (const [at, name] of ["app.log.3", "app.log.2", "app.log.1", "app.log"].entries()) {
    writeFileSync(path(name), "line\n");
    utimesSync(path(name), at + 1, at + 1);
  }
  const found = await findWithRotated(path("app.log"), async (file) => known.map(path).includes(file.path));
  expect(found.map((file) => file.path)).toEqual(expected.map(path));
});

test("file paths are normalized, and a directory is rejected", async () => {
  writeFileSync(path("app.log"), "1\n");
  const source = await startSource(fileSource, { ...quick, file: `${directory}/.//app.log` });
  expect(await values(source, 1)).toEqual(["1"]);
  await source.stop();
  const wrong = await startSource(fileSource, { ...quick, file: directory });
  await expect(wrong.next(1)).rejects.toThrow("is a directory; to read the files in it, set input.path");
  await wrong.stop();
});

test("new files in a directory are read, and each record names its file", async () => {
  writeFileSync(path("a.csv"), 'id,text\n1,"a\nb"\n');
  writeFileSync(path("notes.txt"), "no\n");
  const settings = { ...quick, "input.path": directory, "input.file.pattern": ".*\\.csv", format: "csv" };
  const source = await startSource(fileSource, settings);
  expect(await source.next(1)).toMatchObject([
    { value: { value: { id: 1, text: "a\nb" } }, headers: [{ key: "file.name", value: "a.csv" }] },
  ]);
  writeFileSync(path("b.csv"), "\uFEFFconstructor,__proto__\r\nx,y\r\n");
  const [record] = await source.next(1);
  expect(Object.entries(record!.value.value as object)).toEqual([
    ["constructor", "x"],
    ["__proto__", "y"],
  ]);
  await source.stop();
  const again = await startSource(fileSource, settings, { offsets: source.offsets });
  appendFileSync(path("a.csv"), "2,c\n");
  expect(await values(again, 1)).toEqual([{ id: 2, text: "c" }]);
  await again.stop();
});

test("IO16 compressed files in a directory are skipped", async () => {
  writeFileSync(path("a.log.gz"), "packed\n");
  writeFileSync(path("a.log"), "plain\n");
  utimesSync(path("a.log.gz"), new Date(), new Date(Date.now() - 60_000));
  const source = await startSource(fileSource, { ...quick, "input.path": directory });
  expect(await values(source, 1)).toEqual(["plain"]);
  await source.stop();
});

test("IO13 an unreadable record fails the task with an explanation, or is skipped", async () => {
  writeFileSync(path("a.ndjson"), '{"id":12345678901234567890}\n{oops\n\n{"id":2}\n');
  const settings = { ...quick, file: path("a.ndjson"), format: "ndjson" };
  const source = await startSource(fileSource, settings);
  await expect(source.next(1)).rejects.toThrow(
    /a\.ndjson, the record that ends at byte 34: it is not valid JSON.*halt\.on\.error=false/,
  );
  await source.stop();
  const lenient = await startSource(fileSource, { ...settings, "halt.on.error": "false" });
  expect(await values(lenient, 2)).toEqual([{ id: 12345678901234567890n }, { id: 2 }]);
  expect(lenient.skipped).toEqual([expect.stringContaining("ends at byte 34")]);
  await lenient.stop();
});

test("IO13 an oversized line is rejected before it exhausts memory", async () => {
  writeFileSync(path("a.log"), "x".repeat(1000));
  const source = await startSource(fileSource, { ...quick, file: path("a.log"), "record.max.bytes": "100" });
  await expect(source.next(1)).rejects.toThrow("has no line break in 100 bytes from byte 0 on");
  await source.stop();
});

test("IO5 a missing directory is an error, and a missing file is awaited", async () => {
  const lost = await startSource(fileSource, { ...quick, file: path("no/a.log") });
  await expect(lost.next(1)).rejects.toThrow(
    /the directory .*no cannot be read: it does not exist on the worker's host/,
  );
  await lost.stop();
  const source = await startSource(fileSource, { ...quick, file: path("later.log") });
  const waiting = values(source, 1);
  writeFileSync(path("later.log"), "here\n");
  expect(await waiting).toEqual(["here"]);
  await source.stop();
});

test("IO4 exactly one of file and input.path is required", async () => {
  const config = { file: null, "input.path": null, format: "lines", "record.start.pattern": null } as never;
  expect(await fileSource.validate!(config)).toMatchObject([{ setting: "file" }]);
});

test("IO6 formulas in cells are escaped, and rows must fit the columns", async () => {
  const sink = await startSink(fileSink, { file: path("out.csv"), format: "csv" });
  const row = (value: Record<string, string | number | null>) => ({ value: { value } });
  await sink.put([row({ a: "=1+1", b: -5 }), row({ a: "-5", b: null }), row({ a: 'x,"y"', b: "" }), row({ c: 1 })]);
  await sink.commit();
  await sink.stop();
  expect(readFileSync(path("out.csv"), "utf8")).toBe('a,b\n\'=1+1,-5\n-5,\n"x,""y""",""\n');
  expect(sink.reported[0]?.error.message).toContain("the field c is not one of the columns a, b");
  const again = await startSink(fileSink, { file: path("out.csv"), format: "csv" });
  await again.put([row({ b: 2, a: "z" })]);
  await again.stop();
  expect(readFileSync(path("out.csv"), "utf8")).toMatch(/\nz,2\n$/);
});

test("IO14 the columns of a CSV are read once, and again when the file is replaced", async () => {
  writeFileSync(path("out.csv"), "b,a\n");
  const reads = vi.spyOn(AppendedFile.prototype, "firstLine");
  const sink = await startSink(fileSink, { file: path("out.csv"), format: "csv" });
  const row = { value: { value: { a: 1, b: 2 } } };
  for (let count = 0; count < 3; count++) await sink.put([row]);
  expect(reads).toHaveBeenCalledTimes(1);
  renameSync(path("out.csv"), path("out.csv.1"));
  writeFileSync(path("out.csv"), "a,b\n");
  await sink.put([row]);
  expect(reads).toHaveBeenCalledTimes(2);
  reads.mockRestore();
  await sink.stop();
  expect(readFileSync(path("out.csv.1"), "utf8")).toBe("b,a\n2,1\n2,1\n2,1\n");
  expect(readFileSync(path("out.csv"), "utf8")).toBe("a,b\n1,2\n");
});

test("IO14 the sink starts a new file after a rotation, and a new line after a partial one", async () => {
  const sink = await startSink(fileSink, { file: path("out.log") });
  const line = (value: string) => ({ value: { value } });
  await sink.put([line("1")]);
  renameSync(path("out.log"), path("out.log.1"));
  await sink.put([line("2")]);
  appendFileSync(path("out.log"), "cut o");
  await sink.put([line("3")]);
  await sink.stop();
  expect([readFileSync(path("out.log.1"), "utf8"), readFileSync(path("out.log"), "utf8")]).toEqual([
    "1\n",
    "2\ncut o\n3\n",
  ]);
});
