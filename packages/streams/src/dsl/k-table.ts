import type { KeyValue, KGroupedTable, KStream, KTable, Predicate, ValueTransformer } from "../api/dsl.ts";
import type { Grouped, Materialized, Named, WithStores } from "../api/options.ts";
import type { Suppressed } from "../api/windows.ts";
import { checkedFunction, checkedOptions, MATERIALIZED, NAMED, WITH_SERDES } from "./arguments.ts";
import { type Table, TABLES } from "./context.ts";
import { filterTable, mapTableValues, toStream, transformTableValues } from "./derived-tables.ts";
import { joinTables } from "./joins/table-joins.ts";
import { KGroupedTableFacade } from "./k-grouped.ts";
import { checkedSupplier } from "./nodes.ts";
import { selectKey } from "./stateless.ts";
import { groupTable } from "./table-aggregates.ts";
import { suppress } from "./windows/suppress.ts";

export function tableFacade<K, V>(table: Table): KTable<K, V> {
  return new KTableFacade<K, V>(table);
}

class KTableFacade<K, V> implements KTable<K, V> {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
    TABLES.register(this, table);
  }

  filter<VR extends V>(predicate: Predicate<K, V>, ...rest: [Materialized<K, V>?]): KTable<K, VR> {
    const test = checkedFunction("filter", "predicate", predicate);
    return tableFacade(filterTable(this.#table, "filter", test, checkedOptions("filter", MATERIALIZED, ...rest)));
  }

  filterNot(predicate: Predicate<K, V>, ...rest: [Materialized<K, V>?]): KTable<K, V> {
    const test = checkedFunction("filterNot", "predicate", predicate);
    return tableFacade(filterTable(this.#table, "filterNot", test, checkedOptions("filterNot", MATERIALIZED, ...rest)));
  }

  mapValues<VR>(mapper: (value: V, key: K) => VR, ...rest: [Materialized<K, VR>?]): KTable<K, NonNullable<VR>> {
    const map = checkedFunction("mapValues", "mapper", mapper);
    return tableFacade(mapTableValues(this.#table, map, checkedOptions("mapValues", MATERIALIZED, ...rest)));
  }

  transformValues<VR>(
    supplier: () => ValueTransformer<K, V, VR>,
    ...rest: [(Materialized<K, VR> & WithStores)?]
  ): KTable<K, VR> {
    const create = checkedSupplier<ValueTransformer<unknown, unknown, unknown>>(
      "transformValues",
      supplier,
      "transform",
    );
    const options = checkedOptions("transformValues", [...MATERIALIZED, "stores"], ...rest);
    return tableFacade(transformTableValues(this.#table, create, options));
  }

  toStream<KR>(first?: Named | ((key: K, value: V | null) => KR), ...rest: [Named?]): KStream<KR, V | null> {
    const { facades } = this.#table.context;
    if (typeof first !== "function")
      return facades.stream(toStream(this.#table, checkedOptions("toStream", NAMED, first, ...rest)));
    const stream = toStream(this.#table, checkedOptions("toStream", NAMED, ...rest));
    return facades.stream(selectKey(stream, "selectKey", checkedFunction("toStream", "mapper", first), {}));
  }

  suppress(rule: Suppressed, ...rest: [Named?]): KTable<K, V> {
    return tableFacade(suppress(this.#table, rule, checkedOptions("suppress", NAMED, ...rest)));
  }

  groupBy<KR, VR>(
    selector: (key: K, value: V) => KeyValue<KR, VR>,
    ...rest: [Grouped<KR, VR>?]
  ): KGroupedTable<NonNullable<KR>, VR> {
    const select = checkedFunction("groupBy", "selector", selector);
    return new KGroupedTableFacade(groupTable(this.#table, select, checkedOptions("groupBy", WITH_SERDES, ...rest)));
  }

  join<VR>(...args: unknown[]): KTable<K, NonNullable<VR>> {
    return tableFacade(joinTables(this.#table, "join", args));
  }

  leftJoin<VR>(...args: unknown[]): KTable<K, NonNullable<VR>> {
    return tableFacade(joinTables(this.#table, "leftJoin", args));
  }

  outerJoin<VR>(...args: unknown[]): KTable<K, NonNullable<VR>> {
    return tableFacade(joinTables(this.#table, "outerJoin", args));
  }

  queryableStoreName(): string | null {
    return this.#table.queryableName;
  }
}
