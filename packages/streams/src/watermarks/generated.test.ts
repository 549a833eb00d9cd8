/** Generated topologies give the results of a batch computation, however their tasks race, pause and restart. */
import { expect, test } from "vitest";
import { type Event, generateProgram, isEarly, type Program } from "../../test/generated-program.ts";
import { SimulatedRun } from "../../test/simulated-run.ts";
import { JoinWindows, TimeWindows } from "../api/windows.ts";
import type { OutputRecord } from "../core/task-host.ts";
import { graphOf } from "../core/topology-registry.ts";
import { StreamsBuilder } from "../dsl/streams-builder.ts";
import { toBinaryString } from "../serdes/binary-string.ts";
import { LocalRun } from "../testing/local-run.ts";

/** `STREAMS_SEEDS=FROM-TO` runs others. */
const [FIRST_SEED = 1, LAST_SEED = FIRST_SEED] = (process.env["STREAMS_SEEDS"] ?? "1-24").split("-").map(Number);
/** Its watermark began again after each restart. */
const FAILED_SEED = 1180;
const SEEDS = new Set(Array.from({ length: LAST_SEED - FIRST_SEED + 1 }, (_, index) => FIRST_SEED + index)).add(
  FAILED_SEED,
);

const recordOf = ({ key, value, timeMs }: Event) => ({ key, value: String(value), timestampMs: timeMs, headers: [] });
const linesOf = (events: readonly Event[]) =>
  events
    .filter(isEarly)
    .map(({ key, value, timeMs }) => `${timeMs} ${key} ${value}`)
    .toSorted();

function resultsOf({ isTable }: Program, records: readonly OutputRecord[]): string[] {
  const rows = isTable
    ? [...new Map(records.map((record) => [toBinaryString(record.key!), record])).values()]
    : records;
  return linesOf(
    rows.flatMap(({ key, value, timestampMs: timeMs }) =>
      value === null ? [] : { key: toBinaryString(key!), value: Number(toBinaryString(value)), timeMs },
    ),
  );
}

function inTasks(program: Program, seed: number, isLive: boolean): string[] {
  const partitionCount = [1, 3, 4][seed % 3]!;
  const run = new SimulatedRun(program.topology, {
    seed,
    partitionCount,
    cacheBytes: [0, 500, 1 << 20][(seed >> 2) % 3]!,
    commitRecords: seed % 5 === 0 ? 2 : 20,
    raceRecords: seed % 2 === 0 ? 10 : 200,
    directory: null,
  });
  const inputs = program.inputs.values();
  const appendNext = () => {
    const { value: input } = inputs.next();
    if (input !== undefined) run.append(input.topic, run.partitionOf(input.key), recordOf(input));
    return input !== undefined;
  };
  if (!isLive) while (appendNext());
  run.run(appendNext);
  return resultsOf(program, Array.from({ length: partitionCount }, (_, index) => run.log("out", index)).flat());
}

function inTestDriver(program: Program): string[] {
  const settings = { applicationId: "app", nowMs: 0, maxFeedbackRecords: 1e5, config: {} };
  const run = new LocalRun(graphOf(program.topology), settings);
  for (const input of program.inputs) run.pipe(input.topic, recordOf(input));
  run.close();
  return resultsOf(program, run.unread("out"));
}

test.each([...SEEDS])(
  "SM13 to SM18: topology %i equals its batch computation, and emits every closed window",
  (seed) => {
    const program = generateProgram(seed);
    const expected = linesOf(program.expected);
    expect(inTasks(program, seed, false), `as a backlog: ${program.title}`).toEqual(expected);
    expect(inTasks(program, seed, true), `live: ${program.title}`).toEqual(expected);
    expect(inTestDriver(program), `in the test driver: ${program.title}`).toEqual(expected);
  },
);

test("SM4, SM16: one later record in another partition releases an unmatched record, and closes its window", () => {
  const builder = new StreamsBuilder();
  const within = JoinWindows.ofTimeDifferenceAndGrace(10_000, 0);
  const joined = builder.stream("orders").leftJoin(builder.stream("payments"), () => 1, within);
  const windows = joined.groupBy(() => "all").windowedBy(TimeWindows.ofSizeAndGrace(60_000, 0));
  windows
    .emitStrategy("onWindowClose")
    .reduce((a, b) => a + b)
    .toStream()
    .selectKey(({ key }) => key)
    .to("out");
  const conditions = { seed: 1, partitionCount: 3, cacheBytes: 0, commitRecords: 20, raceRecords: 10, directory: null };
  const run = new SimulatedRun(builder.build(), conditions);
  run.append("orders", 0, recordOf({ key: "unpaid", value: 1, timeMs: 5_000 }));
  run.append("orders", 1, recordOf({ key: "later", value: 1, timeMs: 600_000 }));
  run.run();
  const counts = run.log("out", run.partitionOf("all"));
  expect(counts.map(({ value, timestampMs }) => [timestampMs, toBinaryString(value!)])).toEqual([[5_000, "1"]]);
});

test("the generated topologies have results", () => {
  const counts = Array.from({ length: 100 }, (_, seed) => linesOf(generateProgram(seed).expected).length);
  expect(counts.filter((count) => count > 0).length).toBeGreaterThan(90);
});
