/**
 * Tables that are computed row by row from a parent. Without a store of their own, they compute old values from the
 * parent's old values, and lookups from the parent's rows.
 */
import type { ValueTransformer } from "../api/dsl.ts";
import { TopologyError } from "../api/errors.ts";
import type { Named, WithStores } from "../api/options.ts";
import type { Operator } from "../core/operator.ts";
import type { Change } from "../core/state.ts";
import { syncResult, type UserFunction } from "./arguments.ts";
import type { Stream, Table, TableView } from "./context.ts";
import { addStores } from "./nodes.ts";
import { addStep, withKeyValue } from "./stateless.ts";
import { hasStoreSettings, needsStore, type StoreSettings, TableStore, type TableWriter } from "./table-store.ts";
import { restrictedContext } from "./user-processors.ts";

interface RowFunction {
  /** Also called for tombstones and missing rows. */
  compute(key: unknown, value: unknown): unknown;
  close?(): void;
}

interface Derivation {
  readonly prefix: string;
  readonly label: string;
  readonly isFilter: boolean;
  readonly stores: readonly string[];
  open(operator: Operator): RowFunction;
}

function derive(parent: Table, derivation: Derivation, storeName: string | null, options: StoreSettings): Table {
  const { context } = parent;
  const { label, isFilter, stores } = derivation;
  const name = context.nodeName(derivation.prefix, options.name);
  const serdes = { key: options.key ?? parent.key, value: options.value ?? (isFilter ? parent.value : null) };
  const store = storeName === null ? null : new TableStore(context, storeName, options, serdes);
  let sendsOldValues = false;
  const sendOldValues = () => {
    if (store !== null) store.sendsOldValues = true;
    return (sendsOldValues = true);
  };
  // Where old values cost nothing, a filter uses them to omit tombstones for rows that it never emitted. It cannot
  // for a versioned table, whose tombstones also mark a point in time.
  if (isFilter && parent.enableOldValues(false)) sendOldValues();
  const omitsTombstones = isFilter && !parent.isVersioned;

  context.addProcessor<unknown, Change<unknown>, unknown, Change<unknown>>({
    name,
    label,
    parents: [parent.node],
    stores,
    create() {
      let row: RowFunction;
      let writer: TableWriter | undefined;
      return {
        init(operator) {
          row = derivation.open(operator);
          writer = store?.open(operator);
        },
        process(record, operator) {
          const { key, value: change } = record;
          const newValue = row.compute(key, change.newValue);
          let oldValue: unknown = null;
          if (sendsOldValues) oldValue = writer ? (writer.get(key)?.value ?? null) : row.compute(key, change.oldValue);
          if (omitsTombstones && sendsOldValues && newValue === null && oldValue === null) return;
          if (writer !== undefined) writer.update(record, newValue, oldValue, record.timestampMs);
          else operator.emit(withKeyValue(record, key, { newValue, oldValue, isLatest: change.isLatest }));
        },
        close: () => row.close?.(),
      };
    },
  });

  const { graceMs, windowSizeMs } = parent;
  if (store !== null) {
    store.connect(name);
    return { ...store.table(name), graceMs, windowSizeMs, enableOldValues: sendOldValues };
  }
  return {
    context,
    node: name,
    ...serdes,
    graceMs,
    windowSizeMs,
    queryableName: null,
    isVersioned: parent.isVersioned && !hasStoreSettings(options),
    enableOldValues: (mayMaterialize) => parent.enableOldValues(mayMaterialize) && sendOldValues(),
    view: () => derivedView(parent.view(), derivation),
  };
}

function derivedView(parent: TableView, derivation: Derivation): TableView {
  return {
    stores: [...parent.stores, ...derivation.stores],
    historyRetentionMs: parent.historyRetentionMs,
    open(operator) {
      const getter = parent.open(operator);
      const row = derivation.open(operator);
      return {
        get(key, asOfMs) {
          const found = getter.get(key, asOfMs);
          const value = row.compute(key, found === null ? null : found.value);
          return value === null ? null : { value, timestampMs: found === null ? -1 : found.timestampMs };
        },
        close() {
          getter.close?.();
          row.close?.();
        },
      };
    },
  };
}

/** Serdes alone create no store, but they use up a number. */
function storeNameOf({ context }: Table, prefix: string, options: StoreSettings): string | null {
  const name = hasStoreSettings(options) ? context.storeName(prefix, options.store) : null;
  return needsStore(options) ? name : null;
}

export function filterTable(
  table: Table,
  label: "filter" | "filterNot",
  test: UserFunction,
  options: StoreSettings,
): Table {
  const prefix = "KTABLE-FILTER-";
  const wanted = label === "filter";
  const open = (operator: Operator): RowFunction => ({
    compute: (key, value) =>
      value !== null && Boolean(syncResult(test(key, value), operator)) === wanted ? value : null,
  });
  const derivation = { prefix, label, isFilter: true, stores: [], open };
  return derive(table, derivation, storeNameOf(table, prefix, options), options);
}

export function mapTableValues(table: Table, mapper: UserFunction, options: StoreSettings): Table {
  const prefix = "KTABLE-MAPVALUES-";
  const open = (operator: Operator): RowFunction => ({
    compute: (key, value) => (value === null ? null : syncResult(mapper(value, key), operator)),
  });
  const derivation = { prefix, label: "mapValues", isFilter: false, stores: [], open };
  return derive(table, derivation, storeNameOf(table, prefix, options), options);
}

export function transformTableValues(
  table: Table,
  supplier: () => ValueTransformer<unknown, unknown, unknown>,
  options: StoreSettings & WithStores,
): Table {
  const { context } = table;
  const prefix = "KTABLE-TRANSFORMVALUES-";
  const open = (operator: Operator): RowFunction => {
    const transformer = supplier();
    transformer.init?.(
      restrictedContext(operator, () => {
        throw new TopologyError(`the transformer in operator ${operator.name} cannot forward; return the new value`);
      }),
    );
    return {
      compute: (key, value) => syncResult(transformer.transform(key, value), operator),
      close: () => transformer.close?.(),
    };
  };
  const stores = addStores(context.graph, options.stores);
  const storeName = needsStore(options) ? context.storeName(prefix, options.store) : null;
  return derive(table, { prefix, label: "transformValues", isFilter: false, stores, open }, storeName, options);
}

export function toStream(table: Table, named: Named): Stream {
  const { context, key, value } = table;
  const node = addStep(table, context.nodeName("KTABLE-TOSTREAM-", named.name), "toStream", (record, operator) =>
    operator.emit(withKeyValue(record, record.key, (record.value as Change<unknown>).newValue)),
  );
  return { context, node, key, value, needsRepartition: false };
}
