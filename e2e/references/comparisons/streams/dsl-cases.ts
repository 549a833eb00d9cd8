/** Stateless operators, tables, aggregations without windows, the Processor API, errors and serdes. */
import type { Case, Options, SerdeName, Store } from "./case.ts";
import { bothCaches, type Sketch, sketchCase } from "./sketch.ts";

export const AGGREGATIONS = ["count", "reduce", "aggregate"] as const;
export const versioned = (store: string): Store => ({ store, historyRetentionMs: 20 });

function streamCases(): Case[] {
  const simple = ["filter", "filterNot", "selectKey", "map", "mapValues", "flatMap", "flatMapValues", "peek"] as const;
  return [
    ...simple.map((op) =>
      sketchCase(`dsl: stream ${op}`, (t) => {
        const result = t.stream("in").add(op, { nulls: true }).show();
        result.add(op, { name: "named" }).add("to", { topic: "raw" });
        result.add("groupByKey").add("aggregate", { aggregation: "count" }).show();
      }),
    ),
    sketchCase("dsl: foreach, print and several topics", (t) => {
      t.add("stream", { topics: ["in2", "in1"], name: "source" })
        .show()
        .add("foreach");
      t.stream("silent").add("print");
    }),
    ...[true, false].map((defaultBranch) =>
      sketchCase(`dsl: split ${defaultBranch ? "with" : "without"} a default branch, and merge`, (t) => {
        const split = t.stream("in").add("split", defaultBranch ? { defaultBranch, name: "by-" } : {});
        const [x, y] = ["x", "y", ...(defaultBranch ? ["z"] : [])].map((branch) =>
          split.add("branch", { branch }).show(),
        );
        y!.add("merge", {}, x!.add("selectKey")).show().add("groupByKey").add("aggregate", { aggregation: "reduce" });
      }),
    ),
    sketchCase("dsl: repartition", (t) => {
      const stream = t.stream("in");
      stream.add("repartition").show();
      const named = stream.add("selectKey", { nulls: true }).add("repartition", { name: "again", serdes: true });
      named.show().add("groupByKey").add("aggregate", { aggregation: "count" }).show();
    }),
    sketchCase("dsl: dynamic topics", (t) => t.stream("in").add("route", { topic: "routed" })),
    sketchCase("dsl: feedback through a topic", (t) => {
      t.stream("in").add("flatMap").add("to", { topic: "middle", name: "sink" });
      t.table("middle").show();
    }),
    sketchCase("dsl: timestamp extractor", (t) => t.stream("in", { extractor: true }).show(), {
      drops: ["invalid_timestamp"],
    }),
  ];
}

function tableCases(): Case[] {
  const stores: readonly (readonly [string, (name: string) => Options])[] = [
    ["not materialized", () => ({})],
    ["materialized", (store) => ({ materialized: { store } })],
    ["versioned", (store) => ({ materialized: versioned(store) })],
  ];
  return [
    ...stores.flatMap(([label, store]) => [
      ...bothCaches(`dsl: table source, ${label}`, (t) => t.table("in", store("rows")).show(), { drops: ["null_key"] }),
      ...bothCaches(`dsl: toTable, ${label}`, (t) => {
        const stream = t.stream("in");
        stream.add("toTable", store("rows")).show();
        const rekeyed = stream.add("flatMap", { nulls: true }).add("toTable", { name: "rekeyed", ...store("other") });
        rekeyed.add("toKeyedStream", { nulls: true }).show();
      }),
      ...(["filter", "filterNot", "mapValues", "transformValues"] as const).flatMap((op) =>
        bothCaches(`dsl: table ${op}, ${label}`, (t) => {
          t.table("in1")
            .add(op, { nulls: true, ...store("plain") })
            .show();
          // An aggregation needs old values, and a join looks rows up.
          const source = t.table("in2", label === "versioned" ? store("source") : {});
          const result = source.add(op, { nulls: true, name: "named", ...store("used") }).show();
          result.add("regroup", { aggregation: "aggregate" }).show();
          t.stream("in3").add("lookupJoin", { join: "leftJoin" }, result).show();
        }),
      ),
      ...AGGREGATIONS.flatMap((aggregation) => [
        ...bothCaches(
          `dsl: grouped ${aggregation}, ${label}`,
          (t) => {
            const stream = t.stream("in");
            const byKey = stream.add("groupByKey").add("aggregate", { aggregation, nulls: true, ...store("byKey") });
            byKey.show().add("toStream").add("to", { topic: "raw" });
            const grouped = stream.add("flatMapValues").add("groupBy", { nulls: true, name: "grouped" });
            grouped.add("aggregate", { aggregation, name: "named", ...store("byValue") }).show();
            grouped.add("aggregate", { aggregation }).show();
          },
          { drops: ["null_key", "null_value"] },
        ),
        ...bothCaches(`dsl: grouped table ${aggregation}, ${label}`, (t) => {
          const table = t.table("in", store("rows"));
          table.add("regroup", { aggregation, nulls: true }).show();
          table
            .add("regroup", { aggregation, name: "grouped", serdes: aggregation !== "count", ...store("sums") })
            .show();
        }),
      ]),
      ...bothCaches(`dsl: cogroup, ${label}`, (t) => {
        const groups = [t.stream("in1").add("groupByKey"), t.stream("in2").add("groupBy", { nulls: true })];
        const third = t.stream("in3").add("selectKey").add("groupByKey", { name: "third" });
        const name = label === "materialized" ? { name: "named" } : {};
        const all = t.add("cogroup", { ...name, ...store("all") }, ...groups, third).show();
        all.add("regroup", { aggregation: "aggregate" }).show();
      }),
    ]),
    sketchCase("dsl: stores without caching or logging", (t) => {
      const grouped = t.stream("in").add("flatMapValues").add("groupByKey");
      grouped.add("aggregate", { aggregation: "reduce", materialized: { store: "eager", caching: false } }).show();
      grouped.add("aggregate", { aggregation: "count", materialized: { store: "local", logging: false } }).show();
    }),
  ];
}

function processorCases(): Case[] {
  const useStore = (options: Options, store: Store) => (t: Sketch) =>
    t
      .stream("in")
      .add("flatMapValues", { nulls: true })
      .add("useStore", { ...options, materialized: { store: "probed", ...store } })
      .add("to", { topic: "reads" });
  const cached = ["keyValue", "timestampedKeyValue", "window", "timestampedWindow", "session"] as const;
  // Java's stores have segments of at least a minute.
  const scale = 10_000;
  return [
    ...cached.flatMap((storeType) =>
      [true, false].map((caching) =>
        sketchCase(
          `stores: ${storeType}, ${caching ? "cached" : "uncached"}`,
          useStore({ storeType }, { caching, retentionMs: 25 }),
        ),
      ),
    ),
    sketchCase(
      "stores: window with duplicates",
      useStore({ storeType: "window", duplicates: true }, { retentionMs: 25 }),
    ),
    sketchCase("stores: versioned", useStore({ storeType: "versioned" }, { retentionMs: 20 })),
    ...(["versioned", "window", "session"] as const).map((storeType) =>
      sketchCase(`stores: ${storeType} over minutes`, useStore({ storeType, scale }, { retentionMs: 25 * scale }), {
        scale,
      }),
    ),
    ...bothCaches("dsl: punctuation", (t) =>
      t.stream("in").add("punctuate").show().add("groupByKey").add("aggregate", { aggregation: "count" }).show(),
    ),
    sketchCase("dsl: processValues with metadata, timestamps and headers", (t) => {
      const described = t.stream("in").add("describeRecord").show();
      described.add("repartition").add("describeRecord", { name: "named" }).show();
      described
        .add("groupByKey")
        .add("aggregate", { aggregation: "count" })
        .add("toStream")
        .add("describeRecord")
        .show();
    }),
    sketchCase("dsl: global store", (t) => {
      t.add("globalStore", { topic: "in2", storeType: "keyValue", materialized: { store: "global" } });
      t.stream("in1").add("readGlobal").show();
    }),
    sketchCase("dsl: topology without the DSL", (t) =>
      t.add("withoutDsl", { topic: "in", storeType: "keyValue", materialized: { store: "probed" } }),
    ),
    sketchCase("dsl: forward to a child", (t) => {
      const parent = t.stream("in").add("forwardToChild");
      for (const name of ["child0", "child1"]) parent.add("mapValues", { name }).show();
    }),
  ];
}

function errorCases(): Case[] {
  const unreadable = (t: Sketch) => t.stream("in", { valueSerde: "integer" }).show();
  const throwing = (t: Sketch) => {
    const stream = t.stream("in").show();
    stream.add("flatMapValues").add("mapValues", { throws: true }).show();
    stream
      .add("groupByKey")
      .add("aggregate", { aggregation: "aggregate", throws: true, materialized: { store: "s", caching: false } })
      .show();
  };
  const unserializable = (t: Sketch) => {
    const stream = t.stream("in").show();
    stream.add("to", { topic: "checked", valueSerde: "string", throws: true });
    stream.show();
  };
  const steps = stepsOf(["1234", null, "5678", ...Array.from({ length: 20 }, (_, at) => `v${at}`)]);
  return [
    ...(["fail", "skip", "dead-letter"] as const).flatMap((action) => {
      const fails = action === "fail";
      return [
        sketchCase(`errors: deserialization, ${action}`, unreadable, {
          config: { deserialization: action },
          ...(fails ? { fails, steps } : { drops: ["unreadable"] }),
        }),
        sketchCase(`errors: processing, ${action}`, throwing, {
          config: { processing: action },
          ...(fails ? { fails, steps } : { drops: ["error"] }),
        }),
      ];
    }),
    sketchCase("errors: production, fail", unserializable, { steps, fails: true }),
    sketchCase("errors: production, skip", unserializable, { steps, config: { production: "skip" }, drops: ["error"] }),
  ];
}

function stepsOf(values: readonly (string | null)[]) {
  return values.map((value, at) => ({ topic: "in", key: "a", value, timestampMs: at, headers: [] }));
}

function serdeCases(): Case[] {
  const samples: readonly (readonly [SerdeName, readonly string[]])[] = [
    ["string", ["", "é😀", "\u0000", "\ufeffx"]],
    ["bytes", ["", "é😀"]],
    ["boolean", ["true", "false"]],
    ["short", ["0", "-1", "32767", "-32768"]],
    ["integer", ["0", "-1", "2147483647", "-2147483648"]],
    ["long", ["0", "-1", "4294967296", "-4294967297", "9007199254740991", "-9007199254740991"]],
    ["bigint", ["0", "-1", "9223372036854775807", "-9223372036854775808"]],
    ["float", ["0", "-0", "0.1", "1e-45", "3.4028235e38", "-Infinity", "NaN"]],
    ["double", ["0", "-0", "0.1", "5e-324", "1.7976931348623157e308", "Infinity", "NaN"]],
  ];
  return samples.map(([valueSerde, values]) =>
    sketchCase(
      `serdes: ${valueSerde}`,
      (t) => {
        t.stream("in").add("parse", { valueSerde }).add("to", { topic: "written", valueSerde });
        t.stream("written", { valueSerde }).add("to", { topic: "rewritten" });
      },
      { steps: stepsOf([...values, null]) },
    ),
  );
}

export function dslCases(): Case[] {
  return [...streamCases(), ...tableCases(), ...processorCases(), ...errorCases(), ...serdeCases()];
}
