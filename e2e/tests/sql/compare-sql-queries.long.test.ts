/** The final result of seeded random streaming queries equals DuckDB's result of the same query in batch. */
import { seededRandom } from "@vitrine/core";
import { beforeAll, expect, test } from "vitest";
import { SqlTestDriver } from "../../../packages/sql/src/testing/index.ts";
import { findPython } from "../../references/clients/python.ts";
import { randomInputs } from "../../references/comparisons/sql/dataset.ts";
import { ORDERED_SHAPES, SHAPES } from "../../references/comparisons/sql/queries.ts";
import { type BatchRows, comparable, runInDuckDb } from "../../references/comparisons/sql/results.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const FIRST_SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const SEEDS = 30;
const ALL_SHAPES = Object.entries({ ...SHAPES, ...ORDERED_SHAPES });

describeWith(findPython(), "streaming SQL and DuckDB", ({ program }) => {
  const jobs = Array.from({ length: SEEDS }, (_, index) => {
    const random = seededRandom(FIRST_SEED * SEEDS + index);
    return { inputs: randomInputs(random), cases: ALL_SHAPES.map(([, generate]) => generate(random)) };
  });
  let batches: BatchRows[][];
  beforeAll(() => void (batches = runInDuckDb(program, jobs)));

  test.each(ALL_SHAPES.map(([name], index) => [name, index] as const))("%s", (_, shape) => {
    let rows = 0;
    for (const [index, { inputs, cases }] of jobs.entries()) {
      const query = cases[shape]!;
      const driver = new SqlTestDriver();
      for (const { name, declaration } of inputs)
        driver.run(`${declaration} WITH (KAFKA_TOPIC = '${name}', FORMAT = 'JSON')`);
      expect(() => driver.run(`CREATE ${query.kind} RESULT AS ${query.ours}`), query.ours).not.toThrow();
      const records = inputs.flatMap(({ name, records: own }) => own.map((record) => ({ ...record, topic: name })));
      for (const [position, record] of records.toSorted((a, b) => a.seq - b.seq).entries()) {
        if (position === Math.floor(records.length / 2)) driver.restart();
        driver.writeRaw(record.topic, record);
      }
      const { ours, theirs } = comparable(query, driver.readRaw("RESULT"), batches[index]![shape]!);
      expect(ours, query.ours).toEqual(theirs);
      rows += theirs.length;
    }
    expect(rows).toBeGreaterThan(SEEDS);
  });
});
