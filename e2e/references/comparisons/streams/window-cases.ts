/** Windowed aggregations and suppression. */
import type { Case, Options, Step, Windows } from "./case.ts";
import { AGGREGATIONS } from "./dsl-cases.ts";
import { bothCaches, Dice, type Sketch, sketchCase } from "./sketch.ts";

export function windowsOf(graceMs: number, scale = 1): (readonly [string, Windows])[] {
  const common = { sizeMs: 10 * scale, graceMs: graceMs * scale };
  return [
    ["tumbling", { kind: "time", ...common }],
    ["hopping", { kind: "time", ...common, advanceMs: 4 * scale }],
    ["sliding", { kind: "sliding", ...common }],
    ["session", { kind: "session", ...common, sizeMs: 5 * scale }],
  ];
}

/** With the default retention, Java loses final results when stream time jumps; see `differences.ts`. */
function finalResults(scale = 1): Options {
  return { emitFinal: true, materialized: { retentionMs: 200 * scale } };
}

const aggregated = (t: Sketch, options: Options) =>
  t
    .stream("in")
    .add("groupByKey")
    .add("aggregate", { aggregation: "aggregate", ...options });

const input = (key: string, timestampMs: number) => ({
  topic: "in",
  key,
  value: `v${timestampMs}`,
  timestampMs,
  headers: [],
});

/** Stream time advances by one millisecond at a time, so the default retention loses nothing in Java. */
function steadySteps(seed: string): Step[] {
  const dice = new Dice(seed);
  return Array.from({ length: 60 }, (_, timeMs) => [
    input("clock", timeMs),
    ...(dice.chance(50) ? [input(dice.of(["a", "b"]), Math.max(0, timeMs - dice.below(25)))] : []),
  ]).flat();
}

function casesOf(label: string, windows: Windows): Case[] {
  const late = { drops: ["late", "null_key"] } as const;
  const everyAggregation = (options: Options) => (t: Sketch) => {
    const grouped = t.stream("in").add("groupByKey");
    for (const aggregation of AGGREGATIONS) {
      const materialized = { ...options.materialized, store: "sums" };
      const named = aggregation === "aggregate" ? { name: "named", materialized } : {};
      const table = grouped.add("aggregate", { aggregation, windows, ...options, ...named }).show();
      table.add("toStream").add("to", { topic: `raw-${aggregation}` });
    }
  };
  return [
    ...bothCaches(`windows: ${label}`, everyAggregation({}), late),
    ...bothCaches(`windows: ${label}, emit final`, everyAggregation(finalResults()), late),
    sketchCase(`windows: ${label}, emit final without a jump`, everyAggregation({ emitFinal: true }), {
      steps: steadySteps(label),
      config: { cache: false },
    }),
    ...bothCaches(`windows: ${label}, suppressed`, (t) => aggregated(t, { windows }).add("suppress").show(), late),
    ...bothCaches(
      `windows: ${label}, cogroup`,
      (t) => {
        const groups = [t.stream("in1").add("groupByKey"), t.stream("in2").add("groupBy", { serdes: true })];
        t.add("cogroup", { windows, ...(windows.graceMs > 0 && { materialized: { store: "all" } }) }, ...groups).show();
      },
      late,
    ),
  ];
}

function downstreamCases(label: string, windows: Windows): Case[] {
  return [
    ...bothCaches(`windows: ${label}, several updates per record and old values`, (t) => {
      const grouped = t.stream("in").add("flatMapValues").add("groupByKey");
      const materialized = { store: "sums", retentionMs: 60 };
      const table = grouped.add("aggregate", { aggregation: "aggregate", windows, materialized }).show();
      table.add("filter").show().add("regroup", { aggregation: "aggregate", serdes: true }).show();
    }),
    sketchCase(`windows: ${label}, null aggregates`, (t) => aggregated(t, { windows, nulls: true }).show()),
    sketchCase(`windows: ${label}, joined with another windowed table`, (t) => {
      const [left, right] = ["in1", "in2"].map((topic) =>
        t.stream(topic).add("groupByKey").add("aggregate", { aggregation: "reduce", windows }),
      );
      left!.add("tableJoin", { join: "outerJoin" }, right!).show();
    }),
    sketchCase(`windows: ${label}, suppressed after a join of different grace periods`, (t) => {
      const [left, right] = [windows, { ...windows, graceMs: 12 }].map((own, at) =>
        t.stream(`in${at}`).add("groupByKey").add("aggregate", { aggregation: "reduce", windows: own }),
      );
      left!.add("tableJoin", { join: "outerJoin" }, right!).add("suppress").show();
    }),
    sketchCase(`windows: ${label}, suppressed for a time`, (t) =>
      aggregated(t, { windows }).add("suppress", { waitMs: 7 }).show(),
    ),
  ];
}

function suppressCases(): Case[] {
  const rules: readonly (readonly [string, Options])[] = [
    ["no time", { waitMs: 0 }],
    ["a time limit", { waitMs: 10, name: "named" }],
    ["a record limit", { waitMs: 30, maxRecords: 2 }],
    ["a byte limit", { waitMs: 30, maxBytes: 150 }],
  ];
  return rules.flatMap(([label, rule]) => [
    ...bothCaches(`windows: suppress an aggregate for ${label}`, (t) => aggregated(t, {}).add("suppress", rule).show()),
    sketchCase(`windows: suppress a table for ${label}, with old values and lookups`, (t) => {
      const suppressed = t.table("in1").add("suppress", rule).show();
      suppressed.add("regroup", { aggregation: "aggregate" }).show();
      t.stream("in2").add("lookupJoin", { join: "leftJoin" }, suppressed).show();
    }),
  ]);
}

export function windowCases(): Case[] {
  const scale = 10_000;
  return [
    ...windowsOf(0).flatMap(([label, windows]) => casesOf(`${label} without grace`, windows)),
    ...windowsOf(5).flatMap(([label, windows]) => casesOf(`${label} with grace`, windows)),
    ...windowsOf(5).flatMap(([label, windows]) => downstreamCases(label, windows)),
    ...windowsOf(5, scale).flatMap(([label, windows]) =>
      [false, true].map((emitFinal) =>
        sketchCase(
          `windows: ${label} over minutes${emitFinal ? ", emit final" : ""}`,
          (t) => aggregated(t, { windows, ...(emitFinal && finalResults(scale)) }).show(),
          { scale, drops: ["late"] },
        ),
      ),
    ),
    sketchCase(
      "windows: emit final after a jump in time",
      (t) => aggregated(t, { windows: { kind: "time", sizeMs: 10, graceMs: 0 }, emitFinal: true }).show(),
      { steps: [input("lost", 1), input("a", 25), input("a", 30)], config: { cache: false } },
    ),
    sketchCase(
      "windows: a session at its limit",
      (t) =>
        aggregated(t, { windows: { kind: "session", sizeMs: 5, graceMs: 0 }, materialized: { retentionMs: 5 } }).show(),
      { steps: [input("a", 0), input("b", 5), input("a", 5)], config: { cache: false } },
    ),
    ...suppressCases(),
  ];
}
