/** Stryker's instrumenter puts all mutants into a file at once, each behind a switch. */
import { Instrumenter } from "@stryker-mutator/instrumenter";
import { hash } from "node:crypto";
import type { LineRange } from "./selection.ts";
import { FIRST_PROBE, NO_MUTANT, PROBES_PER_PLACE, RUNTIME } from "./shared-state.ts";

export interface Mutant {
  readonly id: number;
  readonly file: string;
  readonly line: number;
  readonly column: number;
  readonly original: string;
  readonly replacement: string;
  /** The probes at which the mutant may have another value than the original. */
  readonly differingProbes: readonly number[];
  /** Also those at which it has the same value but leaves out a call or an assignment. */
  readonly probes: readonly number[];
}

const SILENT_LOGGER = new Proxy({}, { get: () => () => false }) as ConstructorParameters<typeof Instrumenter>[0];
const MAY_HAVE_EFFECT = /[\w>.)\]]\(|\+\+|--|[^=!<>]=[^=]|\b(?:await|delete|yield)\b/;
const SQL = /\b(?:SELECT|INSERT|UPDATE|DELETE|CREATE|ALTER|FROM|WHERE|PRAGMA)\b|^.(?:select|insert|update) /;

/** The bundler finds threads, assets and lazy modules by the literal text of these expressions. */
const BUNDLED_PATHS = {
  shouldIgnore(path: unknown): string | undefined {
    const { type, arguments: args } = (path as { node: { type: string; arguments?: { object?: { type: string } }[] } })
      .node;
    const isAdjacentFile = type === "NewExpression" && args?.[1]?.object?.type === "MetaProperty";
    return isAdjacentFile || type === "ImportExpression" ? "a path for the bundler" : undefined;
  },
};

/** Messages are often built far from their `throw` or log call, so they are recognized as prose: three words. */
export function isMessageText(literal: string): boolean {
  const text = literal.replaceAll(/\$\{[^}]*\}/g, "X");
  const words = text.match(/(?<=^.| )[A-Za-z][a-z']+(?=[,.:;]?(?: |.$))/g) ?? [];
  return words.length >= 3 && !SQL.test(text);
}

/** Numbers the mutants and probes of all files of a run. */
export class MutantCollection {
  readonly mutants: Mutant[] = [];
  messageTexts = 0;
  stateSlots = FIRST_PROBE;
  #nextId = NO_MUTANT + 1;

  /** Collects the mutants that begin within `ranges`, and returns the instrumented source. */
  async instrument(file: string, content: string, ranges: readonly LineRange[]): Promise<string> {
    const { files, mutants } = await new Instrumenter(SILENT_LOGGER).instrument(
      [{ name: file, content, mutate: true }],
      { plugins: null, excludedMutations: [], ignorers: [BUNDLED_PATHS], noHeader: true },
    );
    const firstId = this.#nextId;
    this.#nextId += mutants.length;
    const firstProbes = new Map<string, number>();
    const place = (ids: string) => {
      const first = this.stateSlots;
      this.stateSlots += PROBES_PER_PLACE;
      for (const [id] of ids.matchAll(/\d+/g)) firstProbes.set(id, first);
      return first;
    };
    // Stryker's own switches and counters work within one thread only, and do not see a condition's value.
    const instrumented = files[0]!.content
      .replaceAll(/stryMutAct_\w+\("(\d+)"\)/g, (_, id: string) => `mutationState()[0] === ${firstId + Number(id)}`)
      .replaceAll(/\(stryCov_\w+\(([\d", ]+)\), /g, (_, ids: string) => `mutationProbe(${place(ids)}, `)
      .replaceAll(/stryCov_\w+\(([\d", ]+)\)/g, (_, ids: string) => `mutationProbe(${place(ids)})`);

    const lineStarts = [0, ...[...content.matchAll(/\n/g)].map(({ index }) => index + 1)];
    for (const { id, location, mutatorName, replacement, status } of mutants) {
      const { start, end } = location;
      const line = start.line + 1;
      if (status === "Ignored" || !ranges.some(([first, last]) => first <= line && line <= last)) continue;
      const original = content.slice(lineStarts[start.line]! + start.column, lineStarts[end.line]! + end.column);
      if (mutatorName === "StringLiteral" && isMessageText(original)) {
        this.messageTexts += 1;
        continue;
      }
      const first = firstProbes.get(id);
      if (first === undefined) throw new Error(`The instrumenter placed no counter for the mutant at ${file}:${line}`);
      const all = [first, first + 1, first + 2];
      const same = mutatorName === "ConditionalExpression" ? ["true", "false"].indexOf(replacement) : -1;
      const differingProbes = all.filter((_, index) => index !== same);
      const probes = MAY_HAVE_EFFECT.test(original) ? all : differingProbes;
      const position = { file, line, column: start.column + 1 };
      this.mutants.push({ id: firstId + Number(id), ...position, original, replacement, differingProbes, probes });
    }
    return instrumented + RUNTIME;
  }
}

/** A uniform sample, in the order of the source. It does not depend on line numbers, so an edit changes little of it. */
export function sampleOf(mutants: readonly Mutant[], size: number, seed: number): Mutant[] {
  const occurrences = new Map<string, number>();
  const ranked = mutants.map((mutant) => {
    const key = JSON.stringify([seed, mutant.file, mutant.original, mutant.replacement]);
    occurrences.set(key, (occurrences.get(key) ?? 0) + 1);
    return { mutant, rank: hash("sha256", `${key}${occurrences.get(key)}`, "buffer").readUIntBE(0, 6) };
  });
  const chosen = ranked.toSorted((a, b) => a.rank - b.rank).slice(0, size);
  return chosen.map(({ mutant }) => mutant).toSorted((a, b) => a.id - b.id);
}
