/** Converters, transforms and predicates give the same record as Kafka's and Debezium's own classes, or both fail. */
import { isDeepStrictEqual } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { PREDICATES, TRANSFORMS } from "../../../packages/connect/src/transforms/index.ts";
import { javaProgram } from "../../references/clients/available.ts";
import { debeziumCases } from "../../references/comparisons/transforms/debezium-cases.ts";
import { DIFFERENCES } from "../../references/comparisons/transforms/differences.ts";
import { kafkaCases } from "../../references/comparisons/transforms/kafka-cases.ts";
import { type Case, type Outcome, runOurs, runReference } from "../../references/comparisons/transforms/run-case.ts";
import { Picker } from "../../references/comparisons/transforms/samples.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const SEED = 7;

interface Compared {
  readonly given: Case;
  readonly ours: Outcome;
  readonly reference: Outcome;
  /** "equal", "both fail", the name of a deliberate difference, or null. */
  readonly result: string | null;
}

function classify(given: Case, ours: Outcome, reference: Outcome): string | null {
  if (ours.error !== undefined && reference.error !== undefined) return "both fail";
  if (isDeepStrictEqual(ours, reference)) return "equal";
  return DIFFERENCES.find(({ applies }) => applies(given, ours, reference))?.name ?? null;
}

describeWith(javaProgram("debezium/TransformReference.java"), "CN50 beside Kafka and Debezium", ({ classPath }) => {
  const cases = [...kafkaCases(new Picker(SEED)), ...debeziumCases(new Picker(SEED))];
  const compared: Compared[] = [];

  beforeAll(async () => {
    const references = runReference(classPath, cases);
    for (const [at, given] of cases.entries()) {
      const [ours, reference] = [await runOurs(given), references[at]!];
      compared.push({ given, ours, reference, result: classify(given, ours, reference) });
    }
  }, 300_000);

  test.each([...new Set(cases.map(({ group }) => group))])("%s", (group) => {
    const ofGroup = compared.filter(({ given }) => given.group === group);
    expect(ofGroup.filter(({ result }) => result === null).slice(0, 5)).toEqual([]);
    expect(ofGroup.map(({ result }) => result)).toContain("equal");
  });

  test("every deliberate difference occurs", () => {
    const found = new Set(compared.map(({ result }) => result));
    expect(DIFFERENCES.map(({ name }) => name).filter((name) => !found.has(name))).toEqual([]);
  });

  test("every built-in transform and predicate is compared", () => {
    const className = (name: string) => name.split("$")[0];
    const found = new Set(cases.map(({ step }) => className(step?.name ?? "")));
    expect(
      [...TRANSFORMS, ...PREDICATES].map(({ name }) => name).filter((name) => !found.has(className(name))),
    ).toEqual([]);
  });
});
