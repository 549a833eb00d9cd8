/** The facades that `windowedBy` returns. Session windows take a merger before the options. */
import type { KTable } from "../../api/dsl.ts";
import { TopologyError } from "../../api/errors.ts";
import type { EmitStrategy } from "../../api/windows.ts";
import { shown } from "../../values.ts";
import { checkedAggregation, checkedInitializer } from "../aggregate-types.ts";
import { checkedFunction, checkedOptions, type OptionName, type UserFunction, WITH_SERDES } from "../arguments.ts";
import { type Aggregation, type Cogroup, COUNT, type GroupedStream, reduction } from "../stream-aggregates.ts";
import {
  aggregateCogroupWindows,
  aggregateWindows,
  type WindowedOptions,
  type Windows,
} from "./windowed-aggregates.ts";

const OPTIONS: readonly OptionName[] = [...WITH_SERDES, "store", "logging", "caching", "retentionMs"];

function checkedWindows(windows: Windows): Windows {
  if (["time", "calendar", "sliding", "session"].includes(windows?.kind)) return windows;
  throw new TopologyError(
    `windowedBy() expects TimeWindows, CalendarWindows, SlidingWindows or SessionWindows; got ${shown(windows)}`,
  );
}

function optionsOf(method: string, rest: unknown[]): WindowedOptions {
  return checkedOptions(method, OPTIONS, ...(rest as [WindowedOptions?]));
}

/** Removes the merger from `rest`. */
function takeMerger(windows: Windows, rest: unknown[]): UserFunction | null {
  return windows.kind === "session" ? checkedFunction("aggregate", "session merger", rest.shift()) : null;
}

export class WindowedKStreamFacade {
  readonly #grouped: GroupedStream;
  readonly #windows: Windows;
  #emitsFinal = false;

  constructor(grouped: GroupedStream, windows: Windows) {
    this.#grouped = grouped;
    this.#windows = checkedWindows(windows);
  }

  emitStrategy(strategy: EmitStrategy): this {
    if (strategy !== "onWindowClose" && strategy !== "onWindowUpdate")
      throw new TopologyError(
        `emitStrategy() expects EmitStrategy.onWindowClose() or EmitStrategy.onWindowUpdate(); got ${shown(strategy)}`,
      );
    this.#emitsFinal = strategy === "onWindowClose";
    return this;
  }

  count<KOut, VOut>(...rest: unknown[]): KTable<KOut, VOut> {
    return this.#aggregate(COUNT, (_key, first, second) => (first as number) + (second as number), rest);
  }

  reduce<KOut, VOut>(reducer: unknown, ...rest: unknown[]): KTable<KOut, VOut> {
    const reduce = checkedFunction("reduce", "reducer", reducer);
    return this.#aggregate(
      reduction(reduce),
      (_key, first, second) => (first === null ? second : reduce(first, second)),
      rest,
    );
  }

  aggregate<KOut, VOut>(initializer: unknown, aggregator: unknown, ...rest: unknown[]): KTable<KOut, VOut> {
    const aggregation: Aggregation = {
      label: "aggregate",
      initializer: checkedFunction("aggregate", "initializer", initializer),
      aggregator: checkedFunction("aggregate", "aggregator", aggregator),
    };
    return this.#aggregate(aggregation, takeMerger(this.#windows, rest), rest);
  }

  #aggregate<KOut, VOut>(aggregation: Aggregation, merger: UserFunction | null, rest: unknown[]): KTable<KOut, VOut> {
    const windowing = { windows: this.#windows, emitsFinal: this.#emitsFinal, merger };
    const options = optionsOf(aggregation.label, rest);
    const checked = checkedAggregation(aggregation, this.#grouped.context, options);
    const table = aggregateWindows(this.#grouped, windowing, checked, options);
    return table.context.facades.table(table);
  }
}

export class WindowedCogroupedKStreamFacade {
  readonly #cogroup: Cogroup;
  readonly #windows: Windows;

  constructor(cogroup: Cogroup, windows: Windows) {
    this.#cogroup = cogroup;
    this.#windows = checkedWindows(windows);
  }

  aggregate<KOut, VOut>(initializer: unknown, ...rest: unknown[]): KTable<KOut, VOut> {
    const initialize = checkedFunction("aggregate", "initializer", initializer);
    const windowing = { windows: this.#windows, emitsFinal: false, merger: takeMerger(this.#windows, rest) };
    const options = optionsOf("aggregate", rest);
    const checked = checkedInitializer(initialize, this.#cogroup.keys().next().value!.context, options);
    const table = aggregateCogroupWindows(this.#cogroup, windowing, checked, options);
    return table.context.facades.table(table);
  }
}
