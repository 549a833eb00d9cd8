/** Regroups a table: each update subtracts the row from its old group and adds it to its new one. */
import { countSettledNullKey } from "../core/task-totals.ts";
import type { KeyValue } from "../api/dsl.ts";
import type { Named } from "../api/options.ts";
import type { Operator } from "../core/operator.ts";
import type { Change } from "../core/state.ts";
import { changeSerde } from "../serdes/change.ts";
import { isSameValue } from "../values.ts";
import { checkedPair, syncResult, type UserFunction } from "./arguments.ts";
import type { Flow, OptionalSerdes, Table } from "./context.ts";
import { addInternalTopic, existingSource } from "./repartition.ts";
import { addStep, withKeyValue } from "./stateless.ts";
import { type Aggregation, resultSerdes } from "./stream-aggregates.ts";
import { type StoreSettings, TableStore, type TableWriter } from "./table-store.ts";

export interface GroupedTable extends Flow {
  readonly groupingName: string | null;
}

export function groupTable(table: Table, selector: UserFunction, options: Named & OptionalSerdes): GroupedTable {
  const { context, isVersioned } = table;
  const select = (key: unknown, value: unknown, operator: Operator): KeyValue<unknown, unknown> | null => {
    const result = value === null ? null : syncResult(selector(key, value), operator);
    const pair = result === null ? null : checkedPair(result);
    return pair === null || syncResult(pair[0], operator) === null || syncResult(pair[1], operator) === null
      ? null
      : pair;
  };
  const node = addStep(table, context.nodeName("KTABLE-SELECT-", options.name), "groupBy", (record, operator) => {
    const { newValue, oldValue, isLatest } = record.value as Change<unknown>;
    if (isVersioned && !isLatest) return operator.drop("late");
    const added = select(record.key, newValue, operator);
    const removed = select(record.key, oldValue, operator);
    if (added === null && newValue !== null) operator.drop("null_key");
    if (removed === null && oldValue !== null) countSettledNullKey();
    // Within one group, a single record keeps the state between the two steps from being emitted.
    if (added !== null && removed !== null && isSameValue(added[0], removed[0]))
      return operator.emit(withKeyValue(record, added[0], { newValue: added[1], oldValue: removed[1], isLatest }));
    if (removed !== null)
      operator.emit(withKeyValue(record, removed[0], { newValue: null, oldValue: removed[1], isLatest }));
    if (added !== null) operator.emit(withKeyValue(record, added[0], { newValue: added[1], oldValue: null, isLatest }));
  });
  table.enableOldValues(true);
  return { context, node, key: options.key ?? null, value: options.value ?? null, groupingName: options.name ?? null };
}

/** `subtractor` takes the same arguments as the aggregator. */
export function aggregateTable(
  grouped: GroupedTable,
  aggregation: Aggregation,
  subtractor: UserFunction,
  options: StoreSettings,
): Table {
  const { context } = grouped;
  const { label, initializer, aggregator } = aggregation;
  const storeName = context.storeName("KTABLE-AGGREGATE-", options.store);
  const sinkName = context.nodeName("KSTREAM-SINK-", options.name, "-sink");
  const sourceName = context.nodeName("KSTREAM-SOURCE-", options.name, "-source");
  const name = context.nodeName(label === "reduce" ? "KTABLE-REDUCE-" : "KTABLE-AGGREGATE-", options.name);
  const topic = `${grouped.groupingName ?? storeName}-repartition`;
  const existing = existingSource(grouped, topic);
  if (existing === null) {
    const { key, value } = context.serdes(grouped);
    const spec = { topic, sinkName, sourceName, key, value: changeSerde(value), isTable: true };
    addInternalTopic(grouped, [grouped.node], spec);
  }
  const store = new TableStore(context, storeName, options, resultSerdes(grouped, aggregation));
  context.addProcessor<unknown, Change<unknown>, unknown, Change<unknown>>({
    name,
    label,
    parents: [existing ?? sourceName],
    create() {
      let writer: TableWriter;
      return {
        init: (operator) => void (writer = store.open(operator)),
        process(record, operator) {
          const { key } = record;
          const { newValue, oldValue } = record.value;
          const row = writer.get(key);
          let result = row === null ? null : row.value;
          if (oldValue !== null && result !== null) result = syncResult(subtractor(key, oldValue, result), operator);
          if (newValue !== null && result === null && initializer === null) result = newValue;
          else if (newValue !== null)
            result = syncResult(aggregator(key, newValue, result ?? syncResult(initializer!(), operator)), operator);
          writer.update(record, result, writer.oldValue(key), Math.max(record.timestampMs, row?.timestampMs ?? 0));
        },
      };
    },
  });
  store.connect(name);
  return store.table(name);
}
