/** Seeded topologies of up to four operators, each with its inputs and a batch computation of its results. */
import { randomBelow, seededRandom } from "@vitrine/core";
import type { KStream, KTable } from "../src/api/dsl.ts";
import type { Windowed } from "../src/api/record.ts";
import { JoinWindows, SessionWindows, SlidingWindows, Suppressed, TimeWindows } from "../src/api/windows.ts";
import { StreamsBuilder } from "../src/dsl/streams-builder.ts";
import { addOperator } from "../src/embedding/operators.ts";
import type { Topology } from "../src/topology.ts";

export interface Event {
  readonly key: string;
  readonly value: number;
  readonly timeMs: number;
}

export interface Program {
  readonly title: string;
  /** It writes the topic `out`. */
  readonly topology: Topology;
  /** In time order. */
  readonly inputs: readonly (Event & { readonly topic: string })[];
  /** Whether a later result for a key replaces an earlier one. */
  readonly isTable: boolean;
  readonly expected: readonly Event[];
}

type Stream = KStream<string, number>;

interface Step {
  readonly title: string;
  build(input: Stream, builder: StreamsBuilder): KStream<string, number | null>;
  compute(events: readonly Event[]): Event[];
}

interface Draw {
  readonly below: (end: number) => number;
  readonly pick: <T>(choices: readonly T[]) => T;
  /** Adds a source topic with about this many records. `firstValues` precede the records of all other topics. */
  readonly source: (
    count: number,
    firstValues?: readonly number[],
  ) => { readonly topic: string; readonly events: readonly Event[] };
  readonly table: () => { readonly topic: string; readonly rows: ReadonlyMap<string, number> };
}

const MINUTE_MS = 60_000;
const START_MS = 100 * MINUTE_MS;
const SPAN_MS = 60 * MINUTE_MS;
/** Every key of a source ends with one record at this time, which is past all windows of the others. */
export const END_MS = 1_000 * MINUTE_MS;
const KEYS = ["k0", "k1", "k2", "k3", "k4", "k5"];

const sum = (events: readonly Event[]) => events.reduce((total, { value }) => total + value, 0);
const latestMs = (events: readonly Event[]) => Math.max(...events.map(({ timeMs }) => timeMs));
const byKey = (events: readonly Event[]) => [...Map.groupBy(events, ({ key }) => key)];
const add = (a: number, b: number) => a + b;
const combine = (left: number | null, right: number | null) => (31 * (left ?? 1) + 7 * (right ?? 2)) % 1_000_003;

/** The last records have the value 0, so some filters keep the end of the input from the next operator. */
function filter({ below }: Draw): Step {
  const [modulus, keepsMultiples] = [2 + below(3), below(3) === 0];
  const keeps = (value: number) => (value % modulus === 0) === keepsMultiples;
  return {
    title: `filter(${keepsMultiples ? "" : "not "}multiple of ${modulus})`,
    build: (input) => input.filter((_key, value) => keeps(value)),
    compute: (events) => events.filter(({ value }) => keeps(value)),
  };
}

function rekey({ below }: Draw): Step {
  const count = 1 + below(KEYS.length);
  return {
    title: `rekey(${count})`,
    build: (input) => input.selectKey((_key, value) => KEYS[value % count]!),
    compute: (events) => events.map((event) => ({ ...event, key: KEYS[event.value % count]! })),
  };
}

type Span = readonly [startMs: number, endMs: number, events: readonly Event[]];

function windowsOf({ below, pick }: Draw) {
  const [sizeMs, graceMs] = [(1 + below(6)) * MINUTE_MS, pick([0, 0, MINUTE_MS])];
  const inFixed = (advanceMs: number) => (events: readonly Event[]) => {
    const starts = events.flatMap(({ timeMs }) =>
      Array.from({ length: sizeMs / advanceMs }, (_, back) => timeMs - (timeMs % advanceMs) - back * advanceMs),
    );
    return spans(starts, events, sizeMs - 1).map(([startMs, endMs, inside]): Span => [startMs, endMs + 1, inside]);
  };
  const spans = (starts: readonly number[], events: readonly Event[], lengthMs: number) =>
    Array.from(new Set(starts), (startMs): Span => {
      const inside = events.filter(({ timeMs }) => timeMs >= startMs && timeMs <= startMs + lengthMs);
      return [startMs, startMs + lengthMs, inside];
    }).filter(([, , inside]) => inside.length > 0);
  const inSliding = (events: readonly Event[]) =>
    spans(
      events.flatMap(({ timeMs }) => [timeMs - sizeMs, timeMs + 1]),
      events,
      sizeMs,
    );
  const inSessions = (events: readonly Event[]) => {
    const sessions: Event[][] = [];
    for (const event of events.toSorted((a, b) => a.timeMs - b.timeMs))
      if (event.timeMs - (sessions.at(-1)?.at(-1)?.timeMs ?? -Infinity) > sizeMs) sessions.push([event]);
      else sessions.at(-1)!.push(event);
    return sessions.map((inside): Span => [inside[0]!.timeMs, latestMs(inside), inside]);
  };
  const fixed = TimeWindows.ofSizeAndGrace(sizeMs, graceMs);
  const [kind, windows, divide] = pick([
    ["tumbling", fixed, inFixed(sizeMs)],
    ["hopping", fixed.advanceBy(sizeMs / 2), inFixed(sizeMs / 2)],
    ["sliding", SlidingWindows.ofTimeDifferenceAndGrace(sizeMs, graceMs), inSliding],
    ["session", SessionWindows.ofInactivityGapAndGrace(sizeMs, graceMs), inSessions],
  ] as const);
  return { title: `${kind}(${sizeMs / MINUTE_MS}, ${graceMs / MINUTE_MS})`, windows: windows as TimeWindows, divide };
}

/** Only the last operator emits updates, because how many it emits depends on its cache. */
function windowed(draw: Draw, emits: "final" | "suppress" | "updates"): Step {
  const { title, windows, divide } = windowsOf(draw);
  const keyOf = (key: string, startMs: number, endMs: number) =>
    emits === "updates" ? `${key}@${startMs}-${endMs}` : key;
  return {
    title: `${title} ${emits}`,
    build(input) {
      const grouped = input.groupByKey().windowedBy(windows);
      const table: KTable<Windowed<string>, number> = (
        emits === "final" ? grouped.emitStrategy("onWindowClose") : grouped
      ).reduce(add);
      return (emits === "suppress" ? table.suppress(Suppressed.untilWindowCloses()) : table)
        .toStream()
        .selectKey(({ key, window }) => keyOf(key, window.startMs, window.endMs));
    },
    compute: (events) =>
      byKey(events).flatMap(([key, own]) =>
        divide(own).map(([startMs, endMs, inside]) => ({
          key: keyOf(key, startMs, endMs),
          value: sum(inside),
          timeMs: latestMs(inside),
        })),
      ),
  };
}

function streamJoin(draw: Draw): Step {
  const { below, pick, source } = draw;
  const method = pick(["join", "leftJoin", "leftJoin", "outerJoin"] as const);
  const [withinMs, graceMs] = [(1 + below(4)) * MINUTE_MS, pick([0, 0, MINUTE_MS])];
  const { topic, events: written } = source(20);
  const before = pick([null, null, rekey, filter])?.(draw);
  const others = before?.compute(written) ?? written;
  const matches = (a: Event, b: Event) => a.key === b.key && Math.abs(a.timeMs - b.timeMs) <= withinMs;
  return {
    title: `${method}(${before?.title ?? "plain"}, ${withinMs / MINUTE_MS}, ${graceMs / MINUTE_MS})`,
    build(input, builder) {
      const other = builder.stream<string, number>(topic);
      const windows = JoinWindows.ofTimeDifferenceAndGrace(withinMs, graceMs);
      return input[method as "outerJoin"]((before?.build(other, builder) ?? other) as Stream, combine, windows);
    },
    compute: (events) => [
      ...events.flatMap((left) => {
        const partners = others.filter((right) => matches(left, right));
        if (partners.length === 0 && method !== "join") return { ...left, value: combine(left.value, null) };
        return partners.map((right) => ({
          ...left,
          value: combine(left.value, right.value),
          timeMs: latestMs([left, right]),
        }));
      }),
      ...others
        .filter((right) => method === "outerJoin" && !events.some((left) => matches(left, right)))
        .map((right) => ({ ...right, value: combine(null, right.value) })),
    ],
  };
}

function tableJoin({ pick, table }: Draw): Step {
  const method = pick(["join", "leftJoin"] as const);
  const { topic, rows } = table();
  return {
    title: `${method}(table)`,
    build: (input, builder) => input[method as "leftJoin"](builder.table<string, number>(topic), combine),
    compute: (events) =>
      events
        .filter(({ key }) => method === "leftJoin" || rows.has(key))
        .map((event) => ({ ...event, value: combine(event.value, rows.get(event.key) ?? null) })),
  };
}

/** Whether the last records reach an operator depends on the windows that they leave open, so they are kept out. */
const onlyEarly = (input: Stream): Stream =>
  addOperator(input, "only-early", "filter", (record, operator) => {
    if (isEarly({ timeMs: record.timestampMs })) operator.emit(record);
  });

/** Multiples of 5 are tombstones. */
const asRekeyedTable = (input: Stream) =>
  input.map((_key, value) => [KEYS[value % 4]!, value % 5 === 0 ? null! : value]);
function rowAt(events: readonly Event[], key: string, timeMs: number): Event | null {
  const earlier = events.filter((event) => KEYS[event.value % 4] === key && event.timeMs <= timeMs);
  const row = earlier.toSorted((a, b) => a.timeMs - b.timeMs).at(-1);
  return row === undefined || row.value % 5 === 0 ? null : { ...row, key };
}

const latest: Step = {
  title: "table of a rekeyed stream",
  build: (input) => asRekeyedTable(onlyEarly(input)).toTable({ store: "latest" }).toStream(),
  compute: (events) => KEYS.flatMap((key) => rowAt(events, key, END_MS / 2) ?? []),
};

function changingTableJoin({ source }: Draw): Step {
  // A record that precedes all rows of its key would join the first of them, so each key starts with one.
  const { topic, events: changes } = source(20, [1, 2, 3, 4]);
  return {
    title: "leftJoin(table of a rekeyed stream)",
    build: (input, builder) => input.leftJoin(asRekeyedTable(builder.stream(topic)).toTable(), combine),
    compute: (events) =>
      events.map((event) => ({
        ...event,
        value: combine(event.value, rowAt(changes, event.key, event.timeMs)?.value ?? null),
      })),
  };
}

const aggregate: Step = {
  title: "aggregate",
  build: (input) =>
    onlyEarly(input)
      .groupBy((key) => key)
      .reduce(add)
      .toStream(),
  compute: (events) =>
    byKey(events.filter(isEarly)).map(([key, own]) => ({ key, value: sum(own), timeMs: latestMs(own) })),
};

export function generateProgram(seed: number): Program {
  const random = seededRandom(seed);
  const below = (end: number) => randomBelow(random, end);
  const inputs: Program["inputs"][number][] = [];
  let topicCount = 0;
  const draw: Draw = {
    below,
    pick: (choices) => choices[below(choices.length)]!,
    source(count, firstValues = []) {
      // Few keys leave partitions empty, and the first is the most frequent. Some keys go quiet early.
      const keys = KEYS.slice(0, 1 + below(KEYS.length));
      const events = Array.from({ length: count }, (_, at): Event => {
        const index = below(2) * below(keys.length);
        // The records of one topic have different timestamps, so that one is the latest.
        const timeMs = START_MS + 100 * below(SPAN_MS / 100 / (1 + (index % 3))) + at;
        return { key: keys[index]!, value: 1 + below(1_000), timeMs };
      });
      events.push(...firstValues.map((value) => ({ key: keys[0]!, value, timeMs: value })));
      events.push(...keys.map((key) => ({ key, value: 0, timeMs: END_MS })));
      const topic = `in-${topicCount++}`;
      inputs.push(...events.map((event) => ({ ...event, topic })));
      return { topic, events };
    },
    table() {
      const topic = `in-${topicCount++}`;
      const rows = new Map(KEYS.filter(() => below(4) > 0).map((key) => [key, below(1_000)]));
      inputs.push(...Array.from(rows, ([key, value]) => ({ topic, key, value, timeMs: 0 })));
      return { topic, rows };
    },
  };
  const { topic, events } = draw.source(40);
  const final = () => windowed(draw, draw.pick(["final", "suppress"] as const));
  const ending = draw.pick(["final", "final", "final", "join", "join", "updates", "aggregate", "latest"] as const);
  // The results of windows and joins can have equal timestamps, which would leave the latest undefined.
  const choices = ending === "latest" ? [filter, rekey] : [filter, rekey, final, streamJoin, streamJoin, tableJoin];
  // The test driver joins a table as it is now, so only a record that nothing has held back sees its own time's row.
  const steps = Array.from({ length: below(4) }, (_, index) =>
    (index === 0 && below(8) === 0 ? changingTableJoin : draw.pick(choices))(draw),
  );
  if (ending === "aggregate" || ending === "latest") steps.push(ending === "latest" ? latest : aggregate);
  else steps.push(ending === "join" ? streamJoin(draw) : ending === "final" ? final() : windowed(draw, ending));
  const builder = new StreamsBuilder();
  steps
    .reduce((stream, step) => step.build(stream, builder) as Stream, builder.stream<string, number>(topic))
    .to("out");
  return {
    title: steps.map(({ title }) => title).join(" → "),
    topology: builder.build(),
    inputs: inputs.toSorted((a, b) => a.timeMs - b.timeMs),
    isTable: ending !== "final" && ending !== "join",
    expected: steps.reduce((rows, step) => step.compute(rows), events),
  };
}

/** The sources have passed everything before this, by more than all windows together. */
export const isEarly = ({ timeMs }: { readonly timeMs: number }): boolean => timeMs < END_MS / 2;
