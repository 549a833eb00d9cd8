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
  readonly isOutsideFunctions: boolean;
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

/** The part of Babel's `NodePath` that is used here. */
interface SyntaxPath {
  readonly node: { type: string; start: number; arguments?: { object?: { type: string } }[] };
  getFunctionParent(): SyntaxPath | null;
}

/** The bundler finds threads, assets and lazy modules by the literal text of these expressions. */
function isReadByBundler({ node }: SyntaxPath): boolean {
  const isAdjacentFile = node.type === "NewExpression" && node.arguments?.[1]?.object?.type === "MetaProperty";
  return isAdjacentFile || node.type === "ImportExpression";
}

/** Messages are often built far from their `throw` or log call, so they are recognized as prose: three words. */
export function isMessageText(literal: string): boolean {
  const text = literal.replaceAll(/\$\{[^}]*\}/g, "X");
  const words = text.match(/(?<=^.| )[A-Za-z][a-z']+(?=[,.:;]?(?: |.$))/g) ?? [];
  return words.length >= 3 && !SQL.test(text);
}

const probesFrom = (first: number) => Array.from({ length: PROBES_PER_PLACE }, (_, index) => first + index);

/** Numbers the mutants and probes of all files of a run. */
export class MutantCollection {
  readonly mutants: Mutant[] = [];
  messageTexts = 0;
  stateSlots = FIRST_PROBE;
  #nextId = NO_MUTANT + 1;

  /** Collects the mutants that begin within `ranges`, and returns the instrumented source. */
  async instrument(file: string, content: string, ranges: readonly LineRange[]): Promise<string> {
    const startsOutsideFunctions = new Set<number>();
    // The instrumenter calls this for every node.
    const shouldIgnore = (visited: unknown) => {
      const path = visited as SyntaxPath;
      if (path.getFunctionParent() === null) startsOutsideFunctions.add(path.node.start);
      return isReadByBundler(path) ? "a path for the bundler" : undefined;
    };
    const { files, mutants } = await new Instrumenter(SILENT_LOGGER).instrument(
      [{ name: file, content, mutate: true }],
      { plugins: null, legacyDecorators: false, excludedMutations: [], ignorers: [{ shouldIgnore }], noHeader: true },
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
      const offset = lineStarts[start.line]! + start.column;
      const original = content.slice(offset, lineStarts[end.line]! + end.column);
      if (mutatorName === "StringLiteral" && isMessageText(original)) {
        this.messageTexts += 1;
        continue;
      }
      const first = firstProbes.get(id);
      if (first === undefined) throw new Error(`The instrumenter placed no counter for the mutant at ${file}:${line}`);
      const all = probesFrom(first);
      const same = mutatorName === "ConditionalExpression" ? ["true", "false"].indexOf(replacement) : -1;
      const differingProbes = all.filter((_, index) => index !== same);
      const probes = MAY_HAVE_EFFECT.test(original) ? all : differingProbes;
      const position = { file, line, column: start.column + 1, isOutsideFunctions: startsOutsideFunctions.has(offset) };
      this.mutants.push({ id: firstId + Number(id), ...position, original, replacement, differingProbes, probes });
    }
    return instrumented + RUNTIME;
  }
}

/** Removes the switches and probes of all other mutants, which would only slow down the tests. */
export function keepOnly(mutants: readonly Mutant[], instrumented: string): string {
  const ids = new Set(mutants.map(({ id }) => id));
  const probes = new Set(mutants.flatMap((mutant) => mutant.probes));
  return instrumented
    .replaceAll(/mutationState\(\)\[0\] === (\d+)/g, (text, id: string) => (ids.has(Number(id)) ? text : "false"))
    .replaceAll(/mutationProbe\((\d+)/g, (text, first: string) =>
      probesFrom(Number(first)).some((probe) => probes.has(probe)) ? text : "(0",
    );
}

/** A uniform sample, in source order. It does not depend on line numbers, so an edit changes little of it. */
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
