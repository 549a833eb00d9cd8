/**
 * The same topologies and inputs give the same results on Apache Kafka's `TopologyTestDriver` and on ours: every
 * topic's records after each input, `describe()`, and the final stores. `VITRINE_TEST_SEED=N` tries other compositions.
 */
import { graphOf } from "@vitrine/streams/embedding";
import { beforeAll, expect, test } from "vitest";
import { buildTopology } from "../../references/comparisons/streams/operators.ts";
import type { Case, Program, Result } from "../../references/comparisons/streams/case.ts";
import { DIFFERENCES } from "../../references/comparisons/streams/differences.ts";
import { dslCases } from "../../references/comparisons/streams/dsl-cases.ts";
import { joinCases } from "../../references/comparisons/streams/join-cases.ts";
import { mismatch } from "../../references/comparisons/streams/mismatch.ts";
import { randomCases } from "../../references/comparisons/streams/random-cases.ts";
import { prepareReferences, referenceOf } from "../../references/comparisons/streams/reference.ts";
import { runOurs } from "../../references/comparisons/streams/run-ours.ts";
import { Dice } from "../../references/comparisons/streams/sketch.ts";
import { windowCases } from "../../references/comparisons/streams/window-cases.ts";
import { streamsJars } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const CASES = [...dslCases(), ...windowCases(), ...joinCases(), ...randomCases(SEED, 40)];

function compare(given: Case, java: Result, ours: Result, differences = DIFFERENCES): string | null {
  const erased = (result: Result) => differences.reduce((rest, { erase }) => erase(rest, given), result);
  return mismatch(given.program, erased(java), erased(ours), ["Java", "ours"]);
}

/** The default time releases such results earlier than Java. `generated.test.ts` compares those with a batch. */
function holdsResults({ operators }: Program): boolean {
  const { subtopologies } = graphOf(buildTopology(operators)).plan("app");
  return subtopologies.some(({ nodes }) =>
    nodes.some((node) => node.kind === "processor" && node.holdsRecords === true),
  );
}

/** A restart loses unlogged stores and a processor's fields, and schedules punctuators again. */
function survivesRestarts({ program }: Case): boolean {
  return program.operators.every(({ op, materialized }) => op !== "punctuate" && materialized?.logging !== false);
}

/** As in Java, an expired window or session stays visible while it is in a cache, and a restart empties the caches. */
function withoutWindowCaches(program: Program): Program {
  const hasWindows = program.operators.some(
    ({ windows, storeType = "" }) =>
      (windows !== undefined && windows.kind !== "join") || /window|session/i.test(storeType),
  );
  return hasWindows ? { ...program, config: { ...program.config, cache: false } } : program;
}

describeWith(streamsJars(), "vitrine/streams beside Kafka Streams", ({ classPath }) => {
  beforeAll(() => {
    prepareReferences(
      classPath,
      CASES.map(({ program }) => program),
    );
  }, 900_000);

  test.for(CASES.map((given) => [given.name, given] as const))("%s", ([, given]) => {
    const { program } = given;
    const java = referenceOf(program);
    const ours = runOurs(program, "records");
    const found = compare(given, java, ours);
    if (found !== null) expect.fail(found);

    expect(java.error !== null, `whether it fails: ${java.error}`).toBe(given.fails);
    expect(java.steps.flat().filter(([topic]) => !topic.startsWith("app-"))).not.toEqual([]);
    expect(ours.drops).toEqual(expect.arrayContaining([...given.drops]));
    if (given.drops.length > 0) expect(java.droppedCount).toBeGreaterThan(0);

    if (!holdsResults(program))
      expect(mismatch(program, ours, runOurs(program, "sources"), ["records", "sources"])).toBeNull();

    if (!survivesRestarts(given)) return;
    const stable = withoutWindowCaches(program);
    for (const time of ["records", "sources"] as const) {
      const dice = new Dice(`restarts of ${given.name}`);
      const restarted = runOurs(stable, time, () => dice.chance(15));
      const changed = mismatch(stable, runOurs(stable, time), restarted, ["without restarts", "with restarts"]);
      if (changed !== null) expect.fail(`ST9 a restart changed the result, with time from the ${time}: ${changed}`);
    }
  });

  test.for(DIFFERENCES.map((one) => [one.name, one] as const))("deliberate difference: %s", ([, difference]) => {
    const others = DIFFERENCES.filter((one) => one !== difference);
    const needsIt = (given: Case) => {
      const [java, ours] = [referenceOf(given.program), runOurs(given.program, "records")];
      return compare(given, java, ours, others) !== null && compare(given, java, ours) === null;
    };
    expect(CASES.filter(({ name }) => difference.example.test(name)).some(needsIt)).toBe(true);
  });
});
