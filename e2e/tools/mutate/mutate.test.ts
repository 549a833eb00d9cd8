import { stripTypeScriptTypes } from "node:module";
import { runInThisContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { Coverage } from "./coverage.ts";
import { judge } from "./judge.ts";
import { KINDS, selectKinds } from "./kinds.ts";
import { isMessageText, keepOnly, type Mutant, MutantCollection, sampleOf } from "./mutants.ts";
import { NearestTests } from "./nearest-tests.ts";
import { changedLines, productLines, selectLines, selectTestFiles } from "./selection.ts";
import { createState, NO_MUTANT, takeProbes } from "./shared-state.ts";
import type { RunRequest, RunResult } from "./test-runner.ts";

const SOURCE = `(function (low: number, high: number) {
  const seen = new Set([low]);
  if (low < high) return high - low;
  if (seen.delete(high)) return seen.size;
  return low > 2 || high === 0 ? "far" : "it is near";
});`;

type Program = (low: number, high: number) => unknown;
const compile = (source: string) => runInThisContext(`(() => { return ${stripTypeScriptTypes(source)} })()`) as Program;

describe("mutants", () => {
  test("a switched mutant acts like the edited source, and differs only where its probes are reached", async () => {
    const collection = new MutantCollection();
    await collection.instrument("earlier.ts", "export const sum = 1 + 2;", [[2, 2]]);
    const instrumented = await collection.instrument("a.ts", SOURCE, [[2, 5]]);
    const state = createState(collection.stateSlots);
    const original = compile(SOURCE);
    expect(new Set(collection.mutants.map(({ line }) => line))).toEqual(new Set([2, 3, 4, 5]));
    expect(collection.messageTexts).toBe(1);
    const skipped = new Set<string>();
    for (const mutant of collection.mutants) {
      const switched = compile(keepOnly([mutant], instrumented));
      const lines = SOURCE.split("\n");
      const [line, at] = [lines[mutant.line - 1]!, mutant.column - 1];
      const editedLine = `${line.slice(0, at)}(${mutant.replacement})${line.slice(at + mutant.original.length)}`;
      const edited = compile(lines.with(mutant.line - 1, editedLine).join("\n"));
      for (let input = 0; input < 16; input++) {
        const [low, high] = [input >> 2, input % 4];
        state[0] = mutant.id;
        expect(switched(low, high)).toBe(edited(low, high));
        state[0] = NO_MUTANT;
        takeProbes();
        expect(switched(low, high)).toBe(original(low, high));
        if (takeProbes().some((probe) => mutant.probes.includes(probe))) continue;
        expect(edited(low, high)).toBe(original(low, high));
        skipped.add(`${mutant.original} ${mutant.replacement}`);
      }
    }
    expect([...skipped]).toEqual(expect.arrayContaining(["low < high true", "low < high false"]));
  });

  test("a module's constants are told apart from the code in its functions", async () => {
    const collection = new MutantCollection();
    await collection.instrument("a.ts", "const size = 2 * 3;\nfunction next() { return size + 1; }", [[1, 2]]);
    expect(collection.mutants.filter((it) => it.isOutsideFunctions).map((it) => it.original)).toEqual(["2 * 3"]);
  });

  test("paths that the bundler reads stay literal", async () => {
    const source = `new URL("./schema.sql", import.meta.url);\nawait import("./lazy.ts");`;
    expect(await new MutantCollection().instrument("a.ts", source, [[1, 2]])).toContain(source);
  });

  test.each([
    [`"the disk is full"`, true],
    ["`Topic ${name} has no leader.`", true],
    [`"retention.ms"`, false],
    [`"no-cache, no-store"`, false],
    [`"SELECT id, name, size FROM topics"`, false],
    ["`${first} ${second} ${third}`", false],
  ])("only prose is left out as a message: %s", (literal, expected) => {
    expect(isMessageText(literal)).toBe(expected);
  });
});

const mutantAt = (id: number): Mutant => {
  const change = { file: "packages/a/src/x.ts", line: id, column: 1, original: "a", replacement: "b" };
  return { id, kind: "sibling-variable", ...change, isOutsideFunctions: false, probes: [id], differingProbes: [id] };
};

describe("selection", () => {
  test("a sample depends on its seed, and every mutant is about equally likely", () => {
    const mutants = Array.from({ length: 10 }, (_, index) => mutantAt(index));
    expect(sampleOf(mutants, 3, 7)).toEqual(sampleOf(mutants, 3, 7));
    const chosen = Array.from({ length: 300 }, (_, seed) => sampleOf(mutants, 3, seed)).flat();
    for (const mutant of mutants) expect(Math.abs(chosen.filter((it) => it === mutant).length - 90)).toBeLessThan(30);
  });

  test("kinds are selected by name or by group", () => {
    expect([...selectKinds("constant-index,regex")]).toEqual(["constant-index", "regex"]);
    expect([...selectKinds("typed,syntactic")]).toEqual(KINDS);
    expect(() => selectKinds("typed,sibling")).toThrow("unknown kind 'sibling'");
  });

  test("random files are drawn from the product's sources", () => {
    const files = [...productLines([]).keys()];
    expect(files).toEqual(expect.arrayContaining(["packages/raft/src/election.ts", "apps/console/src/main.tsx"]));
    expect(files.filter((file) => !file.includes("/src/") || file.endsWith(".test.ts"))).toEqual([]);
  });

  test("the nearest tests are those of the package that are named like a source or import it", () => {
    const imports = new Map([
      ["packages/a/test/unrelated.test.ts", ""],
      ["packages/a/test/join.test.ts", "../src/index.ts"],
      ["packages/a/test/share-locks.test.ts", "../src/index.ts"],
      ["packages/a/test/direct.test.ts", "../src/share/delays.ts"],
      ["packages/a/src/share/delays.test.ts", "./delays.ts"],
      ["packages/b/src/share/delays.test.ts", ""],
      ["packages/a/src/index.ts", "./share/delays.ts"],
    ]);
    const tests = [...imports.keys()].filter((file) => file.endsWith(".test.ts"));
    const nearest = new NearestTests(tests, (file) => `import {\n  x,\n} from "${imports.get(file) ?? ""}";`);
    expect(nearest.of("packages/a/src/share/delays.ts", 9)).toEqual(tests.slice(1, 5).toReversed());
    expect(nearest.of("packages/a/src/share/delays.ts", 1)).toEqual([tests[4]]);
  });

  test("a diff selects added and changed lines, and no deleted ones", () => {
    const diff = [
      "diff --git a/x.ts b/x.ts\n+++ b/x.ts\n@@ -1 +1 @@\n@@ -4,2 +3,0 @@\n@@ -19,0 +18,12 @@ class X {",
      "diff --git a/y.ts b/y.ts\n+++ /dev/null\n@@ -1,3 +0,0 @@",
    ];
    expect(JSON.stringify([...changedLines(diff.join("\n"))])).toBe(`[["x.ts",[[1,1],[18,29]]]]`);
  });

  test("a path selects its sources, and the tests of its package and of those that use it", () => {
    const file = "packages/raft/src/election.ts";
    const lines = selectLines([`${file}:1`, `./${file}:12-34`], undefined);
    expect(JSON.stringify([...lines])).toBe(`[["${file}",[[1,1],[12,34]]]]`);
    const packages = selectTestFiles([], lines).map((path) => path.split("/")[1]);
    expect(packages).toEqual(expect.arrayContaining(["raft", "broker"]));
    expect(packages).not.toContain("formats");
    expect([...selectLines(["packages/raft/"], undefined).keys()].join()).not.toMatch(/\btest\b/);
    expect(() => selectLines(["packages/raf"], undefined)).toThrow("packages/raf");
    for (const range of [":9-2", ":9999"]) expect(() => selectLines([file + range], undefined)).toThrow(range);
    expect(() => selectTestFiles(["packages/raf"], lines)).toThrow("packages/raf");
  });
});

describe("a verdict", () => {
  const [NEAR, FAR] = ["packages/a/src/x.test.ts", "packages/b/y.test.ts"];
  /** In each file, test "1" reaches mutant 1, test "2" reaches mutant 2, and loading reaches mutant 3. */
  function verdictOf(id: number, fails: (request: RunRequest, loadedWith: number) => boolean, budgetMs = 1000) {
    const coverage = new Coverage();
    const tests = [1, 2].map((probe) => {
      const probes = { loading: Uint32Array.of(3), before: Uint32Array.of(), during: Uint32Array.of(probe) };
      return { id: String(probe), durationMs: 10, probes };
    });
    for (const file of [FAR, NEAR]) coverage.add(file, { outcome: "passed", tests, durationMs: 20 });
    let loadedWith: number | undefined = NO_MUTANT;
    const run = async (request: RunRequest): Promise<RunResult> => {
      loadedWith ??= request.mutantId;
      return { outcome: fails(request, loadedWith) ? "failed" : "passed", tests: [], durationMs: 0 };
    };
    return judge({ run, stop: () => (loadedWith = undefined) }, coverage, mutantAt(id), budgetMs);
  }

  test("comes from the tests that reach the mutant, nearest first, within the budget", async () => {
    const failsFar = ({ file, mutantId }: RunRequest) => file === FAR && mutantId !== NO_MUTANT;
    expect(await verdictOf(1, failsFar)).toMatchObject({ status: "detected" });
    expect(await verdictOf(1, failsFar, 1)).toEqual({ status: "survived", testsRun: 1, testsReaching: 2 });
    expect(await verdictOf(4, failsFar)).toEqual({ status: "not-reached" });
  });

  test("does not count a failure that also happens without the mutant", async () => {
    const needsFirstTest = ({ testIds }: RunRequest) => !testIds!.includes("1");
    expect(await verdictOf(2, () => true)).toMatchObject({ status: "survived" });
    expect(await verdictOf(2, needsFirstTest)).toMatchObject({ status: "survived" });
    expect(await verdictOf(2, (it) => needsFirstTest(it) || it.mutantId === 2)).toMatchObject({ status: "detected" });
  });

  test("does not count a failure that happens only once", async () => {
    let runs = 0;
    expect(await verdictOf(1, () => runs++ === 0)).toMatchObject({ status: "survived" });
  });

  test("loads the modules again for a mutant of a constant", async () => {
    expect(await verdictOf(3, (_, loadedWith) => loadedWith === 3)).toMatchObject({ status: "detected" });
  });
});

test("a non-null assertion inside an optional chain can be instrumented", async () => {
  const collection = new MutantCollection();
  await collection.instrument("a.ts", "export const first = (rows?: string[]) => rows?.[0]!.length === 1;", [[1, 1]]);
  expect(collection.mutants.map(({ line }) => line)).toContain(1);
});
