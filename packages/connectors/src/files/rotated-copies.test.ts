/** IO16a: logs that are rotated and compressed while the source does not watch them. */
import { appendFileSync, copyFileSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync, gzipSync, zstdCompressSync } from "node:zlib";
import { startSource, type TestedSource } from "@vitrine/connect/testing";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { fileSource } from "./index.ts";

let directory = "";
let clockS = 0;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "vitrine-rotated-"));
  clockS = 1_700_000_000;
});
afterEach(() => rmSync(directory, { recursive: true }));

const path = (name: string) => join(directory, name);
const values = async (source: TestedSource, count: number) =>
  (await source.next(count)).map(({ value }) => value.value);

function append(name: string, text: string): void {
  appendFileSync(path(name), text);
  utimesSync(path(name), ++clockS, clockS);
}

/** As gzip does it: the new file gets the old one's time, and replaces it. */
function convert(from: string, to: string, change: (bytes: Buffer) => Buffer = gzipSync): void {
  const { mtime } = statSync(path(from));
  writeFileSync(path(to), change(readFileSync(path(from))));
  utimesSync(path(to), mtime, mtime);
  rmSync(path(from));
}

async function start(earlier?: TestedSource, where: Record<string, string> = { file: path("app.log") }) {
  await earlier?.stop();
  const settings = { topic: "lines", "poll.interval.ms": "1", ...where };
  const source = await startSource(fileSource, settings, { offsets: earlier?.offsets ?? new Map() });
  onTestFinished(() => source.stop());
  return source;
}

/** A source that has read the line 1, after an archive that predates it. */
async function afterFirstLine(where?: Record<string, string>) {
  append("app.log", "old\n");
  convert("app.log", "app.log.9.gz");
  append("app.log", "1\n");
  const source = await start(undefined, where);
  expect(await values(source, 1)).toEqual(["1"]);
  return source;
}

test("unread lines in archives fail the task, and are read once the archives are decompressed", async () => {
  const first = await afterFirstLine();
  append("app.log", "2\n");
  convert("app.log", "app.log.3.gz");
  append("app.log.2", "3\n");
  convert("app.log.2", "app.log.2.gz");
  append("app.log.1", "4\n");
  append("app.log", "5\n");
  await expect((await start(first)).next(1)).rejects.toThrow(`into ${path("app.log.3.gz")}, ${path("app.log.2.gz")};`);
  for (const name of ["app.log.3", "app.log.2"]) convert(`${name}.gz`, name, gunzipSync);
  const second = await start(first);
  expect(await values(second, 4)).toEqual(["2", "3", "4", "5"]);
  append("app.log", "6\n");
  expect(await values(await start(second), 1)).toEqual(["6"]);
});

test.each([
  [".gz", gzipSync],
  [".zst", zstdCompressSync],
  [".xz", (bytes: Buffer) => Buffer.concat([Buffer.alloc(40), bytes])],
])("a %s archive stops the task only if its log had grown", async (extension, compress) => {
  const first = await afterFirstLine();
  convert("app.log", `app.log.2${extension}`, compress);
  append("app.log.1", "2\n");
  append("app.log", "3\n");
  const second = await start(first);
  expect(await values(second, 2)).toEqual(["2", "3"]);
  append("app.log", "4\n");
  convert("app.log", `app.log.0${extension}`, compress);
  append("app.log", "5\n");
  await expect((await start(second)).next(1)).rejects.toThrow(`into ${path(`app.log.0${extension}`)};`);
  rmSync(path(`app.log.0${extension}`));
  expect(await values(await start(second), 1)).toEqual(["5"]);
});

/** As logrotate does it. `between` runs after the copy is made, and before the log is emptied. */
async function copyTruncate(copy: string, between?: () => unknown): Promise<void> {
  copyFileSync(path("app.log"), path(copy));
  utimesSync(path(copy), ++clockS, clockS);
  await between?.();
  writeFileSync(path("app.log"), "");
}

describe.each(["running", "stopped"])("copytruncate while the source is %s", (state) => {
  const resumed = async (source: TestedSource) => (state === "stopped" ? await start(source) : source);

  test.each([
    ["new files", (line: number) => `app.log-${line}`],
    ["one file that is overwritten", () => "app.log.1"],
  ])("the rest of each log is read once from its copy, in %s", async (_, copyName) => {
    let source = await afterFirstLine();
    for (const line of [2, 4, 6]) {
      append("app.log", `${line}\n`);
      await copyTruncate(copyName(line));
      append("app.log", `${line + 1}\n`);
      source = await resumed(source);
      expect(await values(source, 2)).toEqual([`${line}`, `${line + 1}`]);
    }
  });

  test("a copy is not read while its log continues, nor afterwards if it has nothing new", async () => {
    let source = await afterFirstLine();
    append("app.log", "2\n");
    await copyTruncate("app.log-1");
    append("app.log", "3\n");
    expect(await values(source, 2)).toEqual(["2", "3"]);
    await copyTruncate("app.log-2", async () => {
      append("app.log", "4\n");
      source = await resumed(source);
      expect(await values(source, 1)).toEqual(["4"]);
    });
    append("app.log", "5\n");
    expect(await values(await resumed(source), 1)).toEqual(["5"]);
  });

  test("a log that was filled and emptied between two scans is read from its copy", async () => {
    const source = await afterFirstLine();
    append("app.log", "2\n");
    await copyTruncate("app.log-1");
    expect(await values(source, 1)).toEqual(["2"]);
    append("app.log", "3\n");
    await copyTruncate("app.log-2");
    expect(await values(await resumed(source), 1)).toEqual(["3"]);
  });

  test("unread lines in a compressed copy fail the task", async () => {
    const source = await afterFirstLine();
    append("app.log", "2\n");
    await copyTruncate("app.log.1");
    convert("app.log.1", "app.log.1.gz");
    append("app.log", "3\n");
    await expect((await resumed(source)).next(1)).rejects.toThrow(`into ${path("app.log.1.gz")};`);
  });
});

test("a paused task reads the rest of the log that it holds open, but fails for an archive after it", async () => {
  const source = await afterFirstLine();
  const now = performance.now.bind(performance);
  let pausedMs = 60_000;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + pausedMs);
  onTestFinished(() => clock.mockRestore());
  append("app.log", "2\n");
  convert("app.log", "app.log.3.gz");
  append("app.log", "3\n");
  expect(await values(source, 2)).toEqual(["2", "3"]);
  renameSync(path("app.log"), path("app.log.2"));
  append("app.log.1", "4\n");
  convert("app.log.1", "app.log.1.gz");
  pausedMs *= 2;
  await expect(source.next(1)).rejects.toThrow(`into ${path("app.log.1.gz")};`);
});

test("in a directory, a file that was compressed before its end was read fails the task", async () => {
  const where = { "input.path": directory };
  const first = await afterFirstLine(where);
  append("app.log", "2\n");
  convert("app.log", "app.log.gz");
  await expect((await start(first, where)).next(1)).rejects.toThrow(`into ${path("app.log.gz")};`);
});
