import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInThisContext } from "node:vm";
import { afterAll, beforeAll, expect, test } from "vitest";
import { KINDS } from "./kinds.ts";
import { keepOnly, MutantCollection } from "./mutants.ts";
import { createState, NO_MUTANT, takeProbes } from "./shared-state.ts";
import type { TypedEdit } from "./typed-edits.ts";
import { TypedSources } from "./typed-sources.ts";

const SOURCE = `(function (at: number, other: number) {
  interface Run { count: number; firstOffset: number; lastOffset: number; name: string }
  class Totals { #low = 1; #high = 2; add(): number { return this.#low++; } }
  const label = (text: string, options?: { id: string; suffix?: string }) => text + options?.suffix;
  const needs = (value: string | undefined) => value;
  const runs: Run[] = [{ count: 3, firstOffset: 10, lastOffset: 12, name: "é" }];
  const found = runs[at]?.firstOffset.toFixed();
  const isEarly = runs.every((run) => run.name !== "") && other < 1;
  return [found, isEarly, { other }, label("a", { id: "b", suffix: "c" }), needs("d"), new Totals().add()];
});`;

const root = mkdtempSync(join(tmpdir(), "typed-edits-"));
let edits: TypedEdit[];
let rejected: TypedEdit[];

beforeAll(() => {
  const compilerOptions = { strict: true, target: "esnext", lib: ["es2022"], types: [] };
  writeFileSync(join(root, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  writeFileSync(join(root, "a.ts"), SOURCE);
  const typed = new TypedSources(root, ["a.ts"]);
  const all = typed.editsOf("a.ts");
  edits = all.filter((edit) => typed.compiles(edit));
  rejected = all.filter((edit) => !edits.includes(edit));
  typed.close();
});
afterAll(() => rmSync(root, { recursive: true }));

const describeEdit = ({ kind, original, replacement }: TypedEdit) => `${kind}: ${original} → ${replacement}`.trim();

test("siblings have the same type and a similar name, and only optional parts are omitted", () => {
  expect(edits.map(describeEdit).toSorted()).toEqual([
    "constant-index: at → 0",
    'omitted-argument: { id: "b", suffix: "c" } →',
    'omitted-property: suffix: "c" →',
    "sibling-property: #low → #high",
    "sibling-property: firstOffset → lastOffset",
    "sibling-variable: at → other",
    "sibling-variable: other → at",
    "sibling-variable: other → other: at",
  ]);
  expect(rejected.map(describeEdit)).toEqual(['omitted-argument: "d" →']);
});

type Program = (at: number, other: number) => unknown;
const compile = (source: string) => runInThisContext(`(() => { return ${stripTypeScriptTypes(source)} })()`) as Program;

test("a switched mutant acts like the edited source", async () => {
  const collection = new MutantCollection();
  const instrumented = await collection.instrument("a.ts", SOURCE, [], edits);
  const state = createState(collection.stateSlots);
  const results = (program: Program) => [0, 1, 2, 3].map((input) => program(input >> 1, input % 2));
  const original = results(compile(SOURCE));
  expect(collection.mutants).toHaveLength(edits.length);
  for (const [at, mutant] of collection.mutants.entries()) {
    const { start, end, replacement } = edits[at]!;
    const edited = results(compile(SOURCE.slice(0, start) + replacement + SOURCE.slice(end)));
    const switched = compile(keepOnly([mutant], instrumented));
    expect(edited).not.toEqual(original);
    state[0] = mutant.id;
    expect(results(switched)).toEqual(edited);
    state[0] = NO_MUTANT;
    takeProbes();
    expect(results(switched)).toEqual(original);
    expect(mutant.probes).toContain(takeProbes()[0]);
    expect(SOURCE.split("\n")[mutant.line - 1]!.startsWith(mutant.original, mutant.column - 1)).toBe(true);
  }
});

test("typed mutants leave the syntactic ones unchanged, which include `some` for `every`", async () => {
  const syntactic = async (typed: readonly TypedEdit[]) => {
    const collection = new MutantCollection();
    await collection.instrument("a.ts", SOURCE, [[1, Infinity]], typed);
    const mutants = collection.mutants.slice(0, collection.mutants.length - typed.length);
    expect(KINDS).toEqual(expect.arrayContaining(mutants.map(({ kind }) => kind)));
    return mutants.map((it) => `${it.line}:${it.column} ${it.kind} ${it.original} → ${it.replacement}`);
  };
  const alone = await syntactic([]);
  expect(await syntactic(edits)).toEqual(alone);
  expect(alone).toContainEqual(expect.stringMatching(/method-expression runs\.every.* → runs\.some/));
});
