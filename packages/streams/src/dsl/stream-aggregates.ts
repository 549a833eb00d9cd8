/** Aggregations of grouped and cogrouped streams without windows, and the parts that windowed ones share. */
import type { StreamRecord } from "../api/record.ts";
import type { BuiltInProcessor, Operator } from "../core/operator.ts";
import type { Change } from "../core/state.ts";
import { serdes } from "../serdes/serdes.ts";
import { syncResult, type UserFunction } from "./arguments.ts";
import type { Stream, Table } from "./context.ts";
import { repartition } from "./repartition.ts";
import { passThrough } from "./stateless.ts";
import { hasStoreSettings, type StoreSettings, TableStore, type TableWriter } from "./table-store.ts";

/** A stream with its grouping's key and serdes, before any repartitioning. */
export interface GroupedStream extends Stream {
  /** Names the repartition topic, which all aggregations of the grouping then share. */
  readonly groupingName: string | null;
}

/** Each input of a cogroup, with its aggregator. There is at least one. */
export type Cogroup = ReadonlyMap<GroupedStream, UserFunction>;

export interface Aggregation {
  readonly label: "count" | "reduce" | "aggregate";
  /** Null for `reduce`, which starts with the first value. */
  readonly initializer: UserFunction | null;
  /** Takes the key, the value and the aggregate. */
  readonly aggregator: UserFunction;
}

export const COUNT: Aggregation = {
  label: "count",
  initializer: () => 0,
  aggregator: (_key, _value, count) => (count as number) + 1,
};

export function reduction(reducer: UserFunction): Aggregation {
  return { label: "reduce", initializer: null, aggregator: (_key, value, aggregate) => reducer(aggregate, value) };
}

/** The serdes that an aggregation's result inherits. */
export function resultSerdes(input: Pick<Stream, "key" | "value">, { label }: Aggregation): typeof input {
  return { key: input.key, value: label === "count" ? serdes.long() : label === "reduce" ? input.value : null };
}

/** Generates the names of an aggregation's store and node. Call `partitioned` afterwards. */
export function aggregateNames(
  { context }: GroupedStream,
  { label }: Aggregation,
  options: StoreSettings,
): { readonly storeName: string; readonly name: string } {
  const prefix = label === "reduce" ? "KSTREAM-REDUCE-" : "KSTREAM-AGGREGATE-";
  // Java's count(Materialized) skips a number.
  if (label === "count" && hasStoreSettings(options)) context.storeName(prefix, options.store);
  return { storeName: context.storeName(prefix, options.store), name: context.nodeName(prefix, options.name) };
}

/** The input of an aggregation: the grouped stream, repartitioned if necessary. */
export function partitioned(grouped: GroupedStream, storeName: string): Stream {
  return grouped.needsRepartition ? repartition(grouped, grouped.groupingName ?? storeName) : grouped;
}

/** Counts a record without a key or value as dropped, and returns whether it was one. */
export function dropsNull(record: StreamRecord<unknown, unknown>, operator: Operator): boolean {
  if (record.key !== null && record.value !== null) return false;
  operator.drop(record.key === null ? "null_key" : "null_value");
  return true;
}

function aggregateProcessor(
  store: TableStore,
  { initializer, aggregator }: Aggregation,
): BuiltInProcessor<unknown, unknown, unknown, Change<unknown>> {
  let writer: TableWriter;
  return {
    init: (operator) => void (writer = store.open(operator)),
    process(record, operator) {
      if (dropsNull(record, operator)) return;
      const { key, value, timestampMs } = record;
      const row = writer.get(key);
      if (row !== null) {
        const result = syncResult(aggregator(key, value, row.value), operator);
        // The old value is read again because the aggregator may have changed `row.value` in place.
        writer.update(record, result, writer.oldValue(key), Math.max(timestampMs, row.timestampMs));
      } else if (initializer === null) writer.update(record, value, null, timestampMs);
      else {
        const result = syncResult(aggregator(key, value, syncResult(initializer(), operator)), operator);
        writer.update(record, result, null, timestampMs);
      }
    },
  };
}

export function aggregateStream(grouped: GroupedStream, aggregation: Aggregation, options: StoreSettings): Table {
  const { context } = grouped;
  const { storeName, name } = aggregateNames(grouped, aggregation, options);
  const store = new TableStore(context, storeName, options, resultSerdes(grouped, aggregation));
  const parents = [partitioned(grouped, storeName).node];
  context.addProcessor({
    name,
    label: aggregation.label,
    parents,
    create: () => aggregateProcessor(store, aggregation),
  });
  store.connect(name);
  return store.table(name);
}

export const COGROUP_PREFIX = "COGROUPKSTREAM-AGGREGATE-";

/**
 * Adds one node for each input of a cogroup, and a node that merges their updates, whose name it returns. The store
 * must be in the graph.
 */
export function addCogroupNodes<KOut>(
  cogroup: Cogroup,
  storeName: string,
  givenName: string | undefined,
  create: (aggregator: UserFunction, name: string) => BuiltInProcessor<unknown, unknown, KOut, Change<unknown>>,
): string {
  const inputs = [...cogroup].map(([grouped, aggregator]) => ({ input: partitioned(grouped, storeName), aggregator }));
  const { context } = inputs[0]!.input;
  context.copartition(...inputs.map(({ input }) => input));
  const parents = inputs.map(({ input, aggregator }, index) => {
    const name = context.nodeName(COGROUP_PREFIX, givenName, `-cogroup-agg-${index}`);
    const node = { name, label: "cogroup", parents: [input.node], stores: [storeName], timeGroup: storeName };
    context.addProcessor({ ...node, create: () => create(aggregator, name) });
    return name;
  });
  const name = context.nodeName("COGROUPKSTREAM-MERGE-", givenName, "-cogroup-merge");
  context.addProcessor({ name, label: "merge", parents, create: () => ({ process: passThrough }) });
  return name;
}

export function aggregateCogroup(cogroup: Cogroup, initializer: UserFunction, options: StoreSettings): Table {
  const { context, key } = cogroup.keys().next().value!;
  const store = new TableStore(context, context.storeName(COGROUP_PREFIX, options.store), options, { key });
  context.graph.addStore(store.definition);
  return store.table(
    addCogroupNodes(cogroup, store.definition.name, options.name, (aggregator) =>
      aggregateProcessor(store, { label: "aggregate", initializer, aggregator }),
    ),
  );
}
