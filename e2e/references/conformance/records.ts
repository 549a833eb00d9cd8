/**
 * Stores test results: one line per test during a run, so that it can be resumed, and the latest full results for each
 * target, which are committed.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "../../tools/run-command.ts";
import type { SuiteResult, Variant } from "./run-suite.ts";
import type { TargetName } from "./targets.ts";

export interface RecordedResult extends SuiteResult {
  readonly variant: Variant;
  /** The target's name and version. */
  readonly against: string;
  /** An ISO 8601 date. */
  readonly on: string;
}

const RESULTS = join(import.meta.dirname, "results");
export const CACHE = join(ROOT, ".cache/conformance");

/** The results of a run that may still be in progress. */
export class RunState {
  readonly #file: string;

  constructor(target: TargetName, variant: Variant) {
    this.#file = join(CACHE, `${target}-${variant}.ndjson`);
  }

  read(): readonly RecordedResult[] {
    return existsSync(this.#file) ? parse(readFileSync(this.#file, "utf8")) : [];
  }

  append(result: RecordedResult): void {
    mkdirSync(dirname(this.#file), { recursive: true });
    appendFileSync(this.#file, `${JSON.stringify(result)}\n`);
  }

  clear(): void {
    rmSync(this.#file, { force: true });
  }
}

export function recordedResults(target: TargetName): readonly RecordedResult[] {
  const file = fileOf(target);
  return existsSync(file) ? parse(readFileSync(file, "utf8")) : [];
}

/** Replaces stored results by test and variant. A full run replaces all results of the variants that it ran. */
export function record(target: TargetName, results: readonly RecordedResult[], isFullRun: boolean): void {
  const key = (result: RecordedResult) => `${result.test} ${result.variant}`;
  const variants = new Set(results.map((result) => result.variant));
  const retained = recordedResults(target).filter((result) => !isFullRun || !variants.has(result.variant));
  const merged = new Map([...retained, ...results].map((result) => [key(result), result]));
  const sorted = [...merged.values()].toSorted((a, b) => (key(a) < key(b) ? -1 : 1));
  mkdirSync(RESULTS, { recursive: true });
  writeFileSync(fileOf(target), sorted.map((result) => `${JSON.stringify(result)}\n`).join(""));
}

function fileOf(target: TargetName): string {
  return join(RESULTS, `${target}.ndjson`);
}

/** Ignores a line that an interrupted run left incomplete. */
function parse(text: string): readonly RecordedResult[] {
  return text.split("\n").flatMap((line) => {
    try {
      return line === "" ? [] : [JSON.parse(line) as RecordedResult];
    } catch {
      return [];
    }
  });
}
