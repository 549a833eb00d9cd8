/** The facades of grouped streams, cogroups and grouped tables. */
import type { Aggregator, CogroupedKStream, KGroupedStream, KGroupedTable, KTable, Reducer } from "../api/dsl.ts";
import type { Materialized } from "../api/options.ts";
import { checkedAggregation, checkedInitializer } from "./aggregate-types.ts";
import { checkedFunction, checkedOptions, MATERIALIZED, type UserFunction } from "./arguments.ts";
import { type BuildContext, Descriptors } from "./context.ts";
import {
  aggregateCogroup,
  aggregateStream,
  type Aggregation,
  COUNT,
  type GroupedStream,
  reduction,
} from "./stream-aggregates.ts";
import { aggregateTable, type GroupedTable } from "./table-aggregates.ts";
import type { StoreSettings } from "./table-store.ts";
import { WindowedCogroupedKStreamFacade, WindowedKStreamFacade } from "./windows/k-windowed.ts";
import type { Windows } from "./windows/windowed-aggregates.ts";

const GROUPED_STREAMS = new Descriptors<GroupedStream>("KGroupedStream");

function aggregationOf(initializer: unknown, role: string, aggregator: unknown): Aggregation {
  return {
    label: "aggregate",
    initializer: checkedFunction("aggregate", "initializer", initializer),
    aggregator: checkedFunction("aggregate", role, aggregator),
  };
}

export function groupedStreamFacade<K, V>(grouped: GroupedStream): KGroupedStream<K, V> {
  return new KGroupedStreamFacade<K, V>(grouped);
}

class KGroupedStreamFacade<K, V> implements KGroupedStream<K, V> {
  readonly #grouped: GroupedStream;

  constructor(grouped: GroupedStream) {
    this.#grouped = grouped;
    GROUPED_STREAMS.register(this, grouped);
  }

  count(...rest: [Materialized<K, number>?]): KTable<K, number> {
    return this.#aggregate(COUNT, rest);
  }

  reduce(reducer: Reducer<NonNullable<V>>, ...rest: [Materialized<K, V>?]): KTable<K, NonNullable<V>> {
    return this.#aggregate(reduction(checkedFunction("reduce", "reducer", reducer)), rest);
  }

  aggregate<VA>(
    initializer: () => VA,
    aggregator: Aggregator<K, V, VA>,
    ...rest: [Materialized<K, VA>?]
  ): KTable<K, VA> {
    return this.#aggregate(aggregationOf(initializer, "aggregator", aggregator), rest);
  }

  cogroup<VA>(aggregator: Aggregator<K, V, VA>): CogroupedKStream<K, VA> {
    const empty = new CogroupedKStreamFacade<K, VA>(this.#grouped.context);
    return empty.cogroup(this, aggregator);
  }

  windowedBy(windows: Windows): WindowedKStreamFacade {
    return new WindowedKStreamFacade(this.#grouped, windows);
  }

  #aggregate<VA>(aggregation: Aggregation, rest: [StoreSettings?]): KTable<K, VA> {
    const options = checkedOptions(aggregation.label, MATERIALIZED, ...rest);
    const checked = checkedAggregation(aggregation, this.#grouped.context, options);
    return this.#grouped.context.facades.table(aggregateStream(this.#grouped, checked, options));
  }
}

class CogroupedKStreamFacade<K, VA> implements CogroupedKStream<K, VA> {
  readonly #context: BuildContext;
  readonly #cogroup = new Map<GroupedStream, UserFunction>();

  constructor(context: BuildContext) {
    this.#context = context;
  }

  cogroup<V>(other: KGroupedStream<K, V>, aggregator: Aggregator<K, V, VA>): CogroupedKStream<K, VA> {
    const grouped = GROUPED_STREAMS.of("cogroup", other, this.#context);
    this.#cogroup.set(grouped, checkedFunction("cogroup", "aggregator", aggregator));
    return this;
  }

  aggregate(initializer: () => VA, ...rest: [Materialized<K, VA>?]): KTable<K, VA> {
    const initialize = checkedFunction("aggregate", "initializer", initializer);
    const options = checkedOptions("aggregate", MATERIALIZED, ...rest);
    const checked = checkedInitializer(initialize, this.#context, options);
    return this.#context.facades.table(aggregateCogroup(this.#cogroup, checked, options));
  }

  windowedBy(windows: Windows): WindowedCogroupedKStreamFacade {
    return new WindowedCogroupedKStreamFacade(this.#cogroup, windows);
  }
}

export class KGroupedTableFacade<K, V> implements KGroupedTable<K, V> {
  readonly #grouped: GroupedTable;

  constructor(grouped: GroupedTable) {
    this.#grouped = grouped;
  }

  count(...rest: [Materialized<K, number>?]): KTable<K, number> {
    return this.#aggregate(COUNT, (_key, _value, count) => (count as number) - 1, rest);
  }

  reduce(adder: Reducer<V>, subtractor: Reducer<V>, ...rest: [Materialized<K, V>?]): KTable<K, V> {
    const aggregation = reduction(checkedFunction("reduce", "adder", adder));
    return this.#aggregate(
      aggregation,
      reduction(checkedFunction("reduce", "subtractor", subtractor)).aggregator,
      rest,
    );
  }

  aggregate<VA>(
    initializer: () => VA,
    adder: Aggregator<K, V, VA>,
    subtractor: Aggregator<K, V, VA>,
    ...rest: [Materialized<K, VA>?]
  ): KTable<K, VA> {
    const aggregation = aggregationOf(initializer, "adder", adder);
    return this.#aggregate(aggregation, checkedFunction("aggregate", "subtractor", subtractor), rest);
  }

  #aggregate<VA>(aggregation: Aggregation, subtractor: UserFunction, rest: [StoreSettings?]): KTable<K, VA> {
    const options = checkedOptions(aggregation.label, MATERIALIZED, ...rest);
    const checked = checkedAggregation(aggregation, this.#grouped.context, options);
    return this.#grouped.context.facades.table(aggregateTable(this.#grouped, checked, subtractor, options));
  }
}
