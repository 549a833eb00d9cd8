/** Every join, with every join type. */
import type { Case, JoinType, Options, Windows } from "./case.ts";
import { versioned } from "./dsl-cases.ts";
import { KEYS } from "./functions.ts";
import { bothCaches, type Sketch, sketchCase } from "./sketch.ts";

export const JOIN_WINDOWS: readonly (readonly [string, Windows])[] = [
  ["without grace", { kind: "join", sizeMs: 10, graceMs: 0 }],
  ["with grace", { kind: "join", sizeMs: 10, graceMs: 5 }],
  ["asymmetric", { kind: "join", sizeMs: 10, beforeMs: 2, graceMs: 5 }],
  ["only later", { kind: "join", sizeMs: 12, beforeMs: -2, graceMs: 3 }],
  ["same time", { kind: "join", sizeMs: 0, graceMs: 5 }],
];

function streamStreamCases(join: JoinType): Case[] {
  const windows = JOIN_WINDOWS[1]![1];
  const scale = 10_000;
  return [
    ...JOIN_WINDOWS.map(([label, one]) =>
      sketchCase(
        `joins: stream-stream ${join}, ${label}`,
        (t) => {
          const left = t.stream("in1");
          const right = one.sizeMs === 0 ? left.add("flatMapValues") : t.stream("in2");
          left.add("streamJoin", { join, windows: one }, right).show();
        },
        // An outer side emits a record that is too old to be stored, so it drops none as late.
        { drops: [join === "outerJoin" ? "null_value" : "late"] },
      ),
    ),
    sketchCase(`joins: stream-stream ${join}, repartitioned and named`, (t) => {
      const [left, right] = ["in1", "in2"].map((topic) => t.stream(topic).add("flatMap", { nulls: true }));
      const options = { join, windows, name: "named", serdes: true, nulls: true, materialized: { store: "pairs" } };
      left!.add("streamJoin", options, right!).show();
    }),
    sketchCase(`joins: stream-stream ${join}, with itself`, (t) => {
      const stream = t.stream("in");
      stream.add("streamJoin", { join, windows }, stream).show();
    }),
    sketchCase(
      `joins: stream-stream ${join}, over minutes`,
      (t) => {
        const long = { ...windows, sizeMs: 10 * scale, graceMs: 5 * scale };
        t.stream("in1").add("streamJoin", { join, windows: long }, t.stream("in2")).show();
      },
      { scale },
    ),
  ];
}

function lookupCases(join: JoinType): Case[] {
  const lookup = (table: Options, options: Options) => (t: Sketch) =>
    t
      .stream("in1")
      .add("lookupJoin", { join, ...options }, t.table("in2", table))
      .show();
  const history = { materialized: versioned("rows") };
  // Java's left join with a grace period throws a NullPointerException for a null key.
  const keyed = { withoutNullKeys: join === "leftJoin" };
  const drops = join === "join" ? (["no_join_match", "null_value"] as const) : (["null_value"] as const);
  return [
    ...bothCaches(`joins: stream-table ${join}`, lookup({}, { nulls: true }), { drops }),
    sketchCase(`joins: stream-table ${join}, versioned`, lookup(history, {}), { drops }),
    sketchCase(`joins: stream-table ${join}, with grace`, lookup(history, { graceMs: 10, name: "named" }), keyed),
    sketchCase(`joins: stream-table ${join}, with zero grace`, lookup(history, { graceMs: 0, serdes: true }), keyed),
    ...bothCaches(`joins: stream-table ${join}, repartitioned`, (t) => {
      const stream = t.stream("in");
      const table = stream.add("groupBy").add("aggregate", { aggregation: "reduce" });
      stream.add("flatMap", { nulls: true }).add("lookupJoin", { join }, table).show();
    }),
    ...[{}, { materialized: { store: "rows" } }].map((store) =>
      sketchCase(
        `joins: global ${join}, ${"materialized" in store ? "" : "not "}materialized`,
        (t) => {
          const table = t.add("globalTable", { topic: "in2", ...store });
          const stream = t.stream("in1");
          stream.add("globalJoin", { join, nulls: true }, table).show();
          stream.add("selectKey").add("globalJoin", { join, name: "named" }, table).show();
        },
        { drops },
      ),
    ),
  ];
}

function tableTableCases(op: "tableJoin" | "foreignKeyJoin", join: JoinType): Case[] {
  const title = `joins: ${op === "tableJoin" ? "table-table" : "foreign-key"} ${join}`;
  const variants: readonly (readonly [string, Options, Options, Options])[] = [
    ["not materialized", {}, {}, {}],
    ["materialized", { materialized: { store: "left" } }, {}, { name: "named", materialized: { store: "joined" } }],
    ["versioned", { materialized: versioned("left") }, { materialized: versioned("right") }, {}],
    ["half versioned", {}, { materialized: versioned("right") }, { materialized: versioned("joined") }],
  ];
  return [
    ...variants.flatMap(([label, left, right, result]) =>
      bothCaches(`${title}, ${label}`, (t) =>
        t
          .table("in1", left)
          .add(op, { join, nulls: true, ...result }, t.table("in2", right))
          .show(),
      ),
    ),
    ...bothCaches(`${title}, of derived tables, with old values and lookups`, (t) => {
      const left = t.table("in1").add("filter");
      const joined = left.add(op, { join }, t.table("in2").add("mapValues", { nulls: true })).show();
      joined.add("regroup", { aggregation: "aggregate" }).show();
      t.stream("in3").add("lookupJoin", { join: "leftJoin" }, joined).show();
    }),
    sketchCase(`${title}, of a row that changes twice`, (t) => {
      const stream = t.stream("in1");
      const table = stream.add("merge", {}, stream.add("peek")).add("toTable", { materialized: { caching: false } });
      table.add(op, { join }, t.table("in2")).show();
    }),
    ...bothCaches(`${title}, with itself`, (t) => {
      const table = t.table("in");
      table.add(op, { join }, table).show();
    }),
  ];
}

function emptyForeignValueCase(): Case {
  const steps = [
    { topic: "in1", key: "a", value: "v0", timestampMs: 0, headers: [] },
    ...KEYS.map((key) => ({ topic: "in2", key, value: "", timestampMs: 1, headers: [] })),
  ];
  const draw = (t: Sketch) => t.table("in1").add("foreignKeyJoin", { join: "join" }, t.table("in2")).show();
  return sketchCase("joins: foreign-key join, empty foreign value", draw, { steps });
}

export function joinCases(): Case[] {
  const byType = (["join", "leftJoin", "outerJoin"] as const).flatMap((join) => [
    ...streamStreamCases(join),
    ...tableTableCases("tableJoin", join),
    ...(join === "outerJoin" ? [] : [...lookupCases(join), ...tableTableCases("foreignKeyJoin", join)]),
  ]);
  return [...byType, emptyForeignValueCase()];
}
