/** Guesses which test files of its package are meant for a source file, without running any. */
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path/posix";
import { ROOT } from "../run-command.ts";
import { packageOf } from "./selection.ts";

type ReadFile = (path: string) => string;

const readFromCheckout: ReadFile = (path) => readFileSync(`${ROOT}/${path}`, "utf8");
const stemOf = (path: string) => basename(path).replace(/\..*/, "");
/** The words of the folders and the name, after `packages/NAME/src`. */
const wordsOf = (path: string) => new Set(path.replace(/\..*/, "").split("/").slice(3).join("-").split("-"));

export class NearestTests {
  readonly #testFiles: readonly string[];
  readonly #read: ReadFile;
  readonly #imports = new Map<string, string[]>();

  constructor(testFiles: readonly string[], read = readFromCheckout) {
    this.#testFiles = testFiles;
    this.#read = read;
  }

  /**
   * The nearest come first. A test is near if it is named like the source, is in its folder, imports it through few
   * other files, and shares words with its path. The words decide among tests that all import the package's index:
   * for `src/share-partition/delays.ts`, they choose `test/share/delays.test.ts` over `test/group/join.test.ts`.
   */
  of(source: string, countMax: number): string[] {
    const words = wordsOf(source);
    const scored = this.#testFiles
      .filter((test) => packageOf(test) === packageOf(source))
      .map((test) => {
        const byName = stemOf(test) === stemOf(source) ? 8 : 0;
        const byFolder = dirname(test) === dirname(source) ? 2 : 0;
        const byImports = 8 / this.#importDistance(test, source);
        return { test, score: byName + byFolder + byImports + wordsOf(test).intersection(words).size };
      });
    const nearest = scored.filter(({ score }) => score > 0).toSorted((a, b) => b.score - a.score);
    return nearest.slice(0, countMax).map(({ test }) => test);
  }

  /** 1 for a direct import, and Infinity if no chain of relative imports leads to `source`. */
  #importDistance(test: string, source: string): number {
    const distances = new Map([[test, 0]]);
    for (const [file, distance] of distances) {
      if (file === source) return distance;
      for (const imported of this.#importsOf(file)) if (!distances.has(imported)) distances.set(imported, distance + 1);
    }
    return Infinity;
  }

  #importsOf(file: string): string[] {
    if (!this.#imports.has(file)) {
      const statements = this.#read(file).matchAll(/^(?:import|export) (?!type )[^;"`]*"(\.[^"]+\.tsx?)";/gm);
      this.#imports.set(
        file,
        Array.from(statements, ([, path]) => join(dirname(file), path!)),
      );
    }
    return this.#imports.get(file)!;
  }
}
