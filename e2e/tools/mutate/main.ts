/** `pnpm mutate`: plants small bugs in the source, and lists those that the unit tests do not detect. */
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runCommand } from "../run-command.ts";
import { Coverage } from "./coverage.ts";
import { judge } from "./judge.ts";
import { includesTypedKind, selectKinds } from "./kinds.ts";
import { keepOnly, keyOfChange, MutantCollection, positionOf, sampleOf, shuffled } from "./mutants.ts";
import { NearestTests } from "./nearest-tests.ts";
import {
  changeOf,
  formatChanges,
  formatScores,
  isDetected,
  type JudgedMutant,
  kindScoresOf,
  scoresOf,
} from "./report.ts";
import { createSandbox } from "./sandbox.ts";
import { productLines, type SelectedLines, selectLines, selectTestFiles } from "./selection.ts";
import { NO_MUTANT } from "./shared-state.ts";
import { TestRunner } from "./test-runner.ts";
import type { TypedEdit } from "./typed-edits.ts";
import { TypedSources } from "./typed-sources.ts";

const DEFAULT_SECONDS = 20;
const DEFAULT_NEAREST = 6;
const PROGRESS_INTERVAL_MS = 10_000;
const FILE_TIMEOUT_MS = 10 * 60_000;

const USAGE = `pnpm mutate [PATH ...] [OPTION ...]

Plants small bugs (mutants) in a copy of the source, one at a time, and lists those that no unit test detects.
A PATH is a folder, a file, FILE:LINE or FILE:FIRST-LAST. Without one, the lines changed since HEAD are mutated.

  --since COMMIT    only the lines that changed since COMMIT, including uncommitted changes
  --random-files N  only N randomly chosen files of the PATHs, or of packages/*/src and apps/*/src. Unless --tests
                    is given, this implies --nearest ${DEFAULT_NEAREST}
  --kinds A,B       only these kinds of mutants. "typed" selects sibling-property, sibling-variable, constant-index,
                    omitted-argument and omitted-property; "syntactic" selects the others, such as method-expression
  --tests PATH      the unit tests in this file or folder; can be repeated. The default is the tests of the mutated
                    packages and of those that depend on them, and all of these run once first
  --nearest N       for each source file, only the N test files of its package that are nearest to it
  --sample N        try only N randomly chosen mutants
  --seed N          chooses the files and the sample (default 1)
  --seconds N       a mutant survives once it has passed N seconds of tests, nearest first (default ${DEFAULT_SECONDS})
  --unreached       run no mutants; list the code that no test reaches, and conditions that always have one value
  --workers N       test processes (default: one for each core)
  --json            print one JSON object; progress goes to standard error

Exit code: 0 all detected, 1 some survived, 2 invalid arguments or tests that cannot run.`;

function randomFiles(lines: SelectedLines, count: number, seed: number): SelectedLines {
  const chosen = new Set(shuffled([...lines.keys()], seed, (file) => [file]).slice(0, count));
  return new Map([...lines].filter(([file]) => chosen.has(file)));
}

function readArguments() {
  const flag = { type: "boolean", default: false } as const;
  const text = { type: "string" } as const;
  const numbers = { sample: text, seed: text, seconds: text, workers: text, nearest: text, "random-files": text };
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      ...numbers,
      since: text,
      kinds: text,
      tests: { ...text, multiple: true },
      unreached: flag,
      json: flag,
      help: flag,
    },
  });
  if (values.help) {
    console.log(USAGE);
    process.exit(0);
  }
  const count = (name: keyof typeof numbers, fallback: number) => {
    const value = values[name];
    if (value === undefined || /^[1-9]\d{0,9}$/.test(value)) return Number(value ?? fallback);
    throw new Error(`--${name} is '${value}'; use a positive integer`);
  };
  const isRandom = values["random-files"] !== undefined;
  if (isRandom && values.since !== undefined) throw new Error("--random-files and --since both choose files; use one");
  const lines = isRandom
    ? randomFiles(productLines(positionals), count("random-files", 0), count("seed", 1))
    : selectLines(positionals, values.since);
  const nearest = count("nearest", isRandom && values.tests === undefined ? DEFAULT_NEAREST : Infinity);
  return {
    ...values,
    lines,
    nearest,
    kinds: selectKinds(values.kinds),
    testFiles: selectTestFiles(values.tests ?? [], lines),
    sample: count("sample", Infinity),
    seed: count("seed", 1),
    seconds: count("seconds", DEFAULT_SECONDS),
    workers: count("workers", availableParallelism()),
  };
}

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}

/** Returns the function to call after each item. */
function showProgress(activity: string, total: number): () => void {
  let [done, shownAtMs] = [0, performance.now()];
  console.error(`${activity}: 0 of ${total}`);
  return () => {
    done += 1;
    if (performance.now() - shownAtMs < PROGRESS_INTERVAL_MS) return;
    shownAtMs = performance.now();
    console.error(`${activity}: ${done} of ${total}`);
  };
}

const options = await Promise.resolve()
  .then(readArguments)
  .catch((error: Error) => fail(`${error.message.trim()}\nSee \`pnpm mutate --help\`.`));
const results: JudgedMutant[] = [];
const survivors = () => results.filter((result) => !isDetected(result));

function interrupt(): never {
  console.error(`${formatChanges(survivors())}\nInterrupted. Mutants tried: ${results.length}.`);
  // An exit runs the handlers that end the test processes and remove the sandbox.
  process.exit(130);
}
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, interrupt);

/** A type check takes about 50 ms, so edits are checked in the sample's order, and only until there are enough. */
function chooseTypedEdits(root: string): TypedEdit[] {
  if (!includesTypedKind(options.kinds)) return [];
  const analysed = showProgress("Reading the types of files", options.lines.size);
  const typed = new TypedSources(root, [...options.lines.keys()]);
  const edits = [...options.lines].flatMap(([file, ranges]) => {
    const content = readFileSync(join(root, file), "utf8");
    const selected = typed.editsOf(file).filter(({ kind, start }) => {
      const { line } = positionOf(content, start);
      return options.kinds.has(kind) && ranges.some(([first, last]) => first <= line && line <= last);
    });
    analysed();
    return selected;
  });
  const checked = showProgress("Type-checking mutants", Math.min(options.sample, edits.length));
  const compiling: TypedEdit[] = [];
  for (const edit of shuffled(edits, options.seed, keyOfChange)) {
    if (compiling.length === options.sample) break;
    if (!typed.compiles(edit)) continue;
    compiling.push(edit);
    checked();
  }
  typed.close();
  return compiling;
}

const sandbox = createSandbox();
const typedEdits = Map.groupBy(chooseTypedEdits(sandbox), ({ file }) => file);
const collection = new MutantCollection();
const sources = new Map<string, string>();
const instrumented = showProgress("Instrumenting files", options.lines.size);
for (const [file, ranges] of options.lines) {
  const source = await collection
    .instrument(file, readFileSync(join(sandbox, file), "utf8"), ranges, typedEdits.get(file))
    .catch((error: Error) => fail(`Cannot instrument ${file}: ${error.message}`));
  sources.set(file, source);
  instrumented();
}
const { messageTexts, stateSlots } = collection;
const mutants = collection.mutants.filter(({ kind }) => options.kinds.has(kind));
const sample = sampleOf(mutants, options.sample, options.seed);
for (const [file, ofFile] of Map.groupBy(sample, (mutant) => mutant.file))
  writeFileSync(join(sandbox, file), keepOnly(ofFile, sources.get(file)!));

async function forEachWithRunner<Item>(
  mode: "record" | "detect",
  items: readonly Item[],
  work: (runner: TestRunner, item: Item) => Promise<void>,
): Promise<void> {
  const finished = showProgress(mode === "record" ? "Running test files" : "Trying mutants", items.length);
  const remaining = items.values();
  const workers = Array.from({ length: Math.min(options.workers, items.length) }, async () => {
    const runner = new TestRunner(sandbox, stateSlots, mode);
    for (const item of remaining) await work(runner, item).then(finished);
    runner.stop();
  });
  await Promise.all(workers);
}

function nearestTestsOfSample(): Map<string, string[]> {
  const nearest = new NearestTests(options.testFiles);
  const files = new Set(sample.map(({ file }) => file));
  return new Map(Array.from(files, (file) => [file, nearest.of(file, options.nearest)]));
}

const nearestTests = options.nearest === Infinity ? undefined : nearestTestsOfSample();
const testFiles = nearestTests === undefined ? options.testFiles : [...new Set([...nearestTests.values()].flat())];
const coverage = new Coverage(nearestTests);
const failedWithoutMutant: string[] = [];
if (mutants.length > 0) {
  // Loading the configuration builds the threads' bundles, which the test processes would otherwise all do at once.
  const built = await runCommand("node", ["vitest.config.ts"], { cwd: sandbox });
  if (built.exitCode !== 0) fail(`The instrumented source does not build:\n${built.output}`);
  let passedTests = 0;
  await forEachWithRunner("record", testFiles, async (runner, file) => {
    const result = await runner.run({ file, mutantId: NO_MUTANT }, FILE_TIMEOUT_MS);
    coverage.add(file, result);
    passedTests += result.tests.length;
    if (result.outcome === "passed") return;
    failedWithoutMutant.push(`${file}: ${result.failure}`);
    console.error(`Left out, because it fails without a mutant: ${failedWithoutMutant.at(-1)}`);
  });
  if (passedTests === 0) fail("No test passes without a mutant; fix the tests, or choose others with --tests.");
  if (!options.unreached)
    await forEachWithRunner("detect", sample, async (runner, mutant) => {
      results.push({ ...changeOf(mutant), ...(await judge(runner, coverage, mutant, options.seconds * 1000)) });
    });
}

const isReached = (probe: number) => coverage.reached.has(probe);
const unreached = sample.filter(({ differingProbes }) => !differingProbes.some(isReached)).map(changeOf);
const listed = options.unreached ? unreached : survivors();
if (options.json) {
  const counts = { mutants: mutants.length, messageTexts, scores: scoresOf(results), kinds: kindScoresOf(results) };
  const tests = { nearestTests: nearestTests && Object.fromEntries(nearestTests), failedWithoutMutant };
  console.log(JSON.stringify({ ...counts, ...tests, results, unreached }));
} else if (mutants.length === 0) console.log("No mutants. Select other lines with a path or --since COMMIT.");
else {
  console.log(`${formatChanges(listed)}\n`);
  console.log(`Mutants: ${mutants.length}. Message texts left out: ${messageTexts}.`);
  if (failedWithoutMutant.length > 0) console.log(`Test files that fail without one: ${failedWithoutMutant.length}.`);
  console.log(options.unreached ? `${unreached.length} of ${sample.length} unreached` : formatScores(results));
}
process.exitCode = listed.length === 0 ? 0 : 1;
