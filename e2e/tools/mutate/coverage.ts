/** Which tests reach which probes, and the order in which they are most likely to detect a mutant soon. */
import { dirname } from "node:path";
import { packageOf } from "./selection.ts";
import type { RunResult } from "./test-runner.ts";

/** Tests of one file that run together. */
export interface Batch {
  readonly file: string;
  readonly testIds: readonly string[];
  readonly durationMs: number;
}

interface CoveredFile {
  readonly tests: RunResult["tests"];
  readonly hooksMs: number;
  /** Reached outside the tests, as in `beforeAll`, so any test of the file may depend on them. */
  readonly setupProbes: ReadonlySet<number>;
}

/** The cost of a run that has no tests. */
const RUN_OVERHEAD_MS = 80;

function includesSorted(sorted: Uint32Array, value: number): boolean {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return sorted[low] === value;
}

const totalMs = (tests: RunResult["tests"]) => tests.reduce((sum, test) => sum + test.durationMs, 0);

export class Coverage {
  readonly reached = new Set<number>();
  /** The others were reached only while modules were loading. */
  readonly reachedAfterLoading = new Set<number>();
  isIncomplete = false;
  readonly #files = new Map<string, CoveredFile>();
  readonly #detections = new Map<string, number>();
  readonly #testsBySource: ReadonlyMap<string, readonly string[]> | undefined;

  /** With `testsBySource`, a mutant gets only the test files of its source, whichever other files are in the run. */
  constructor(testsBySource?: ReadonlyMap<string, readonly string[]>) {
    this.#testsBySource = testsBySource;
  }

  add(file: string, { outcome, tests, durationMs }: RunResult): void {
    this.isIncomplete ||= outcome !== "passed";
    const setupProbes = new Set<number>();
    for (const { probes } of tests) {
      for (const probe of [...probes!.before, ...probes!.during]) this.reachedAfterLoading.add(probe);
      for (const probe of [...probes!.loading, ...probes!.before]) setupProbes.add(probe);
      for (const probe of probes!.during) this.reached.add(probe);
    }
    for (const probe of setupProbes) this.reached.add(probe);
    this.#files.set(file, { tests, setupProbes, hooksMs: Math.max(0, durationMs - totalMs(tests)) });
  }

  /** A test file that detected one mutant of a source file is tried earlier for the next. */
  recordDetection(source: string, testFile: string): void {
    const key = `${source} ${testFile}`;
    this.#detections.set(key, (this.#detections.get(key) ?? 0) + 1);
  }

  wholeFile(file: string): Batch {
    return this.#batch(file, this.#files.get(file)!.tests);
  }

  /** The tests that reach one of the probes, or all tests. Near and fast ones come first. */
  batchesFor(source: string, probes: readonly number[] | "all"): Batch[] {
    const batches = [...this.#files].flatMap(([file, { tests, setupProbes }]) => {
      if (this.#testsBySource?.get(source)?.includes(file) === false) return [];
      const reaching =
        probes === "all" || probes.some((probe) => setupProbes.has(probe))
          ? tests
          : tests.filter((test) => probes.some((probe) => includesSorted(test.probes!.during, probe)));
      // A slow test runs alone, so that it does not delay the fast tests of its file.
      const groups = Map.groupBy(reaching, (test) => (test.durationMs > 1000 ? test.id : test.durationMs > 50));
      return [...groups.values()].map((group) => this.#batch(file, group));
    });
    const ranked = batches.map((batch) => ({ batch, cost: batch.durationMs / this.#nearness(source, batch.file) }));
    return ranked.toSorted((a, b) => a.cost - b.cost).map(({ batch }) => batch);
  }

  #batch(file: string, tests: RunResult["tests"]): Batch {
    const durationMs = RUN_OVERHEAD_MS + this.#files.get(file)!.hooksMs + totalMs(tests);
    return { file, testIds: tests.map(({ id }) => id), durationMs };
  }

  #nearness(source: string, testFile: string): number {
    const detections = this.#detections.get(`${source} ${testFile}`) ?? 0;
    const words = source.split(/\W/).slice(3, -1);
    const sharedWords = words.filter((word) => testFile.includes(word)).length;
    const place = dirname(source) === dirname(testFile) ? 20 : packageOf(source) === packageOf(testFile) ? 10 : 1;
    return place * 2 ** sharedWords * (1 + 4 * Math.sqrt(detections));
  }
}
