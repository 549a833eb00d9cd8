import { execFileSync } from "node:child_process";
import { closeSync, existsSync, globSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { mkdirSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { chunkFileOf } from "../../server/src/running-build.ts";
import { formatChunkFile } from "./chunk-file.ts";
import { ChunkLoader, SAVE_AFTER_MS } from "./chunk-loader.ts";

const MAIN = `const { square } = require("./math.cjs"); exports.run = () => square(7);`;
const MATH = "exports.square = function (n) { return [n, n].reduce((one, other) => one * other); };";

function program(chunks: Readonly<Record<string, string>> = {}) {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-chunks-"));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const file = chunkFileOf(dir, "one");
  const sources = new Map<string, string>();
  const write = (name: string, source: string) =>
    writeFileSync(
      file,
      formatChunkFile(sources.set(`${name}.cjs`, source), [["native", "1.0.0"]], new Set(["main.cjs"])),
    );
  for (const [name, source] of Object.entries({ main: MAIN, math: MATH, ...chunks })) write(name, source);
  const descriptor = openSync(file, "r");
  onTestFinished(() => closeSync(descriptor));
  const cached = (name = "*") => globSync(join(dir, `cache/*/${name}.cjs.*`));
  const open = (cacheRoot: string | null = join(dir, "cache")) =>
    new ChunkLoader({ dir, id: "one", descriptor, cacheRoot }, "main");
  const start = (loader = open()) => {
    for (const file of cached()) utimesSync(file, 0, 0);
    const result = (loader.require("./main.cjs") as { run(): unknown }).run();
    loader.save();
    return { result, written: cached().filter((file) => statSync(file).mtimeMs > 0).length };
  };
  return { dir, file, write, cached, open, start };
}

test("the second start uses the cache and writes nothing", () => {
  const { start } = program();
  expect(start()).toEqual({ result: 49, written: 2 });
  expect(start()).toEqual({ result: 49, written: 0 });
});

test("the code of a large chunk is stored compressed", () => {
  const { start, cached } = program({ math: `${MATH} exports.text = "${"a".repeat(200_000)}";` });
  start();
  expect(statSync(cached("math")[0]!).size).toBeLessThan(10_000);
  expect(start()).toEqual({ result: 49, written: 0 });
});

test("a cached chunk gains the functions that a new chunk calls", () => {
  const { open, start, cached } = program();
  const loader = open();
  loader.require("./math.cjs");
  loader.save();
  const before = statSync(cached("math")[0]!).size;
  start();
  expect(statSync(cached("math")[0]!).size).toBeGreaterThan(before);
});

test("a source that changes but keeps its length is compiled again", () => {
  const { start, write } = program();
  start();
  write("math", MATH.replace("*", "+"));
  expect(start()).toEqual({ result: 14, written: 2 });
});

test.each([
  ["empty", (bytes: Buffer) => bytes.subarray(0, 0)],
  ["cut short", (bytes: Buffer) => bytes.subarray(0, -9)],
  ["partly zeroed", (bytes: Buffer) => bytes.fill(0, 100, 200)],
])("a cache file that is %s is replaced", (_damage, damage) => {
  const { start, cached } = program();
  start();
  for (const file of cached("math")) writeFileSync(file, damage(readFileSync(file)));
  expect(start()).toEqual({ result: 49, written: 2 });
  expect(start()).toEqual({ result: 49, written: 0 });
});

test("a program runs without a cache, and with one that cannot be written", () => {
  const { start, open, file } = program();
  for (const root of [null, file]) expect(start(open(root))).toEqual({ result: 49, written: 0 });
});

test("a running program saves its code one chunk at a time, once it has stopped loading", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { open, cached } = program();
  const loader = open();
  vi.advanceTimersByTime(SAVE_AFTER_MS - 1);
  loader.require("./main.cjs");
  const counts = [SAVE_AFTER_MS - 1, 1, 1].map((ms) => vi.advanceTimersByTime(ms) && cached().length);
  expect(counts).toEqual([0, 1, 2]);
});

test("a chunk runs once, and one that throws fails every load with its file and line", () => {
  const loader = program({ broken: 'exports.half = 1;\nthrow new Error("broken");' }).open(null);
  expect(loader.require("./math.cjs")).toBe(loader.require("./math.cjs"));
  const error = expect.objectContaining({ stack: expect.stringContaining("broken.cjs:2:7") });
  for (let load = 0; load < 2; load++) expect(() => loader.require("./broken.cjs")).toThrow(error);
});

test("chunks still load when the installation is gone", () => {
  const { open, dir, start } = program();
  const loader = open();
  rmSync(dir, { recursive: true });
  expect(start(loader).result).toBe(49);
});

test("a chunk that was overwritten in place is not run", () => {
  const { open, write } = program();
  const loader = open();
  write("math", MATH.replace("*", "+"));
  expect(() => loader.require("./math.cjs")).toThrow(/chunks-one\.bin is damaged, and lacks math\.cjs; reinstall/);
});

test("an index that is longer than the first read is read whole", () => {
  const name = "n".repeat(100_000);
  expect(
    program({ [name]: "exports.n = 1;" })
      .open(null)
      .require(`./${name}.cjs`),
  ).toEqual({ n: 1 });
});

test.each([
  ["one", "2.0.0", true],
  ["two", "1.0.0", true],
  ["two", "2.0.0", false],
  ["two", null, false],
])("with build %s installed, and version %s of a native module, that module loads: %s", (id, version, loads) => {
  const { open, dir } = program();
  writeFileSync(join(dir, "vitrine.js"), `runProgram("vitrine", "${id}")`);
  if (version !== null) {
    const native = join(dir, "node_modules/native");
    mkdirSync(native, { recursive: true });
    writeFileSync(join(native, "package.json"), JSON.stringify({ version }));
    writeFileSync(join(native, "index.js"), "exports.isLoaded = true;");
  }
  const load = () => open(null).require("native");
  if (loads) expect(load()).toEqual({ isLoaded: true });
  else expect(load).toThrow(`cannot load native 1.0.0, because the installation in ${dir} was replaced`);
});

test("a save does not recreate a removed installation", () => {
  const { open, dir } = program();
  const loader = open();
  loader.require("./main.cjs");
  rmSync(dir, { recursive: true });
  loader.save();
  expect(existsSync(dir)).toBe(false);
});

test("cached code can require and import other modules in a new process", () => {
  const { dir } = program({ main: 'importModule("node:os").then((os) => console.log(os.EOL === require("os").EOL));' });
  const script = `const build = { dir: process.cwd(), id: "one", descriptor: fs.openSync("chunks-one.bin"), cacheRoot: "cache" };
    const loader = new (require(process.argv[1]).ChunkLoader)(build, "main");
    loader.require("./main.cjs");
    loader.save();`;
  const args = ["--eval", script, join(import.meta.dirname, "chunk-loader.ts")];
  const run = () => execFileSync(process.execPath, args, { cwd: dir, encoding: "utf8" });
  expect(run() + run()).toMatch(/true.*true/s);
});
