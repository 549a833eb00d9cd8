/** Stryker's instrumenter puts all mutants into a file at once, each behind a switch. */
import { Instrumenter } from "@stryker-mutator/instrumenter";
import { hash } from "node:crypto";
import { kindOfMutator } from "./kinds.ts";
import type { LineRange } from "./selection.ts";
import { FIRST_PROBE, NO_MUTANT, PROBES_PER_PLACE, RUNTIME } from "./shared-state.ts";
import type { TypedEdit } from "./typed-edits.ts";

export interface Mutant {
  readonly id: number;
  readonly kind: string;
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

/** The line and column of an offset, both from 1. */
export function positionOf(content: string, offset: number): { line: number; column: number } {
  const lines = content.slice(0, offset).split("\n");
  return { line: lines.length, column: lines.at(-1)!.length + 1 };
}

/**
 * Stryker reprints a file, so an offset is useless afterwards. The expression of each typed edit is therefore wrapped
 * first, as in `typedStart0(run.firstOffset, typedEnd0)`. Stryker mutates within that call as usual, and the marks
 * then become the edit's switch.
 */
function markEdits(content: string, edits: readonly TypedEdit[]): string {
  // At one offset, outer expressions open first and close last.
  const outerFirst = [...edits.entries()].toSorted(
    ([, a], [, b]) => b.switched.end - b.switched.start - (a.switched.end - a.switched.start),
  );
  const marks = [
    ...outerFirst.toReversed().map(([at, { switched }]) => ({ offset: switched.end, text: `, typedEnd${at})` })),
    ...outerFirst.map(([at, { switched }]) => ({ offset: switched.start, text: `typedStart${at}(` })),
  ].toSorted((a, b) => a.offset - b.offset);
  const pieces = marks.map(({ offset, text }, at) => content.slice(marks[at - 1]?.offset ?? 0, offset) + text);
  return pieces.join("") + content.slice(marks.at(-1)?.offset ?? 0);
}

const START_MARK = /typedStart(\d+)\(/g;
const END_MARK = /,\s*typedEnd\d+\)/g;
const withoutMarks = (code: string) => code.replaceAll(START_MARK, "").replaceAll(END_MARK, "");

/** Numbers the mutants and probes of all files of a run. */
export class MutantCollection {
  readonly mutants: Mutant[] = [];
  messageTexts = 0;
  stateSlots = FIRST_PROBE;
  #nextId = NO_MUTANT + 1;

  /** Collects the mutants that begin within `ranges` and those of `edits`, and returns the instrumented source. */
  async instrument(
    file: string,
    source: string,
    ranges: readonly LineRange[],
    edits: readonly TypedEdit[] = [],
  ): Promise<string> {
    // The instrumenter rejects `!` inside an optional chain, as in `rows?.[0]!.key`. A space keeps all positions.
    const content = markEdits(source, edits).replaceAll(/(?<=\?\.[^\s;!]*[\w)\]])!(?=[.[])/g, " ");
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
      const original = withoutMarks(content.slice(offset, lineStarts[end.line]! + end.column));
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
      const column = withoutMarks(content.slice(lineStarts[start.line], offset)).length + 1;
      const position = { file, line, column, isOutsideFunctions: startsOutsideFunctions.has(offset) };
      const change = { kind: kindOfMutator(mutatorName), original, replacement: withoutMarks(replacement) };
      this.mutants.push({ id: firstId + Number(id), ...position, ...change, differingProbes, probes });
    }
    const switches = edits.map((edit, at) =>
      this.#addTyped(source, edit, startsOutsideFunctions.has(content.indexOf(`typedStart${at}(`))),
    );
    return (
      instrumented.replaceAll(END_MARK, "))").replaceAll(START_MARK, (_, at: string) => switches[Number(at)]!) + RUNTIME
    );
  }

  /** Returns the mutant's switch, up to the original expression. */
  #addTyped(source: string, edit: TypedEdit, isOutsideFunctions: boolean): string {
    const { kind, file, start, end, original, replacement, switched } = edit;
    const [id, probes] = [this.#nextId++, probesFrom(this.stateSlots)];
    this.stateSlots += PROBES_PER_PLACE;
    const position = { file, ...positionOf(source, start), isOutsideFunctions };
    this.mutants.push({ id, kind, ...position, original, replacement, differingProbes: probes, probes });
    const edited = source.slice(switched.start, start) + replacement + source.slice(end, switched.end);
    return `(mutationProbe(${probes[0]}), mutationState()[0] === ${id} ? (${edited}) : (`;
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

/** A random order. It does not depend on line numbers, so an edit of the source changes little of it. */
export function shuffled<Item>(items: readonly Item[], seed: number, keyOf: (item: Item) => readonly string[]): Item[] {
  const occurrences = new Map<string, number>();
  const ranked = items.map((item) => {
    const key = JSON.stringify([seed, ...keyOf(item)]);
    occurrences.set(key, (occurrences.get(key) ?? 0) + 1);
    return { item, rank: hash("sha256", `${key}${occurrences.get(key)}`, "buffer").readUIntBE(0, 6) };
  });
  return ranked.toSorted((a, b) => a.rank - b.rank).map(({ item }) => item);
}

export const keyOfChange = ({ file, original, replacement }: Mutant | TypedEdit) => [file, original, replacement];

/** A uniform sample, in the order of the IDs. */
export function sampleOf(mutants: readonly Mutant[], size: number, seed: number): Mutant[] {
  return shuffled(mutants, seed, keyOfChange)
    .slice(0, size)
    .toSorted((a, b) => a.id - b.id);
}
