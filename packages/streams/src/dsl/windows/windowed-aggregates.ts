/** Adds windowed aggregations and their stores to a topology. */
import { TopologyError } from "../../api/errors.ts";
import type { TableOptions } from "../../api/options.ts";
import type { Windowed } from "../../api/record.ts";
import type { Serde } from "../../api/serde.ts";
import type { ValueAndTimestamp } from "../../api/stores.ts";
import type { CalendarWindows, SessionWindows, SlidingWindows, TimeWindows } from "../../api/windows.ts";
import type { BuiltInProcessor, Operator } from "../../core/operator.ts";
import type { Change, StoreDefinition } from "../../core/state.ts";
import { sessionWindowed, timeWindowed } from "../../serdes/windowed.ts";
import { defineSessionStore, defineTimestampedWindowStore, type SessionSpec } from "../../stores/definitions.ts";
import type { UserFunction } from "../arguments.ts";
import type { BuildContext, OptionalSerdes, Table } from "../context.ts";
import {
  addCogroupNodes,
  aggregateNames,
  type Aggregation,
  type Cogroup,
  COGROUP_PREFIX,
  type GroupedStream,
  partitioned,
  resultSerdes,
} from "../stream-aggregates.ts";
import { SessionWindowProcessor } from "./session-windows.ts";
import { SlidingWindowProcessor } from "./sliding-windows.ts";
import { TimeWindowProcessor } from "./time-windows.ts";
import type { WindowedSettings } from "./windowed-processor.ts";

export type Windows = TimeWindows | CalendarWindows | SlidingWindows | SessionWindows;
export type WindowedOptions = TableOptions & OptionalSerdes;

export interface Windowing {
  readonly windows: Windows;
  readonly emitsFinal: boolean;
  /** For sessions: takes the key and two aggregates. */
  readonly merger: UserFunction | null;
}

type Processor = BuiltInProcessor<unknown, unknown, unknown, Change<unknown>>;

/** What depends on the kind of window. */
interface WindowedStore {
  readonly definition: StoreDefinition;
  readonly keySerde: Serde<unknown>;
  /** From a window's end until it closes (SW2). */
  readonly graceMs: number;
  processor(settings: Omit<WindowedSettings<unknown>, "definition">): Processor;
  reader(operator: Operator): (key: Windowed<unknown>) => ValueAndTimestamp<unknown> | null;
}

function sessionStore(
  name: string,
  spec: SessionSpec<unknown, unknown>,
  windows: SessionWindows,
  merger: UserFunction,
): WindowedStore {
  const definition = defineSessionStore(name, spec);
  return {
    definition,
    keySerde: sessionWindowed(spec.key),
    graceMs: windows.gapMs + windows.graceMs + 1,
    processor: (settings) => new SessionWindowProcessor({ ...settings, definition }, windows, merger),
    reader(operator) {
      const store = operator.getStateStore(definition);
      return ({ key, window }) => {
        const value = store.fetchSession(key, window.startMs, window.endMs);
        return value === null ? null : { value, timestampMs: window.endMs };
      };
    },
  };
}

function sizeOf(windows: Exclude<Windows, SessionWindows>): number {
  if (windows.kind === "calendar") return windows.sizeMaxMs;
  return windows.kind === "time" ? windows.sizeMs : windows.timeDifferenceMs;
}

function windowStore(
  name: string,
  spec: SessionSpec<unknown, unknown>,
  windows: Exclude<Windows, SessionWindows>,
): WindowedStore {
  const windowSizeMs = sizeOf(windows);
  const endOf = windows.kind === "calendar" ? (startMs: number) => windows.windowOf(startMs).endMs : undefined;
  const definition = defineTimestampedWindowStore(name, { ...spec, windowSizeMs, endOf });
  return {
    definition,
    keySerde: timeWindowed(spec.key, windows.kind === "calendar" ? windows : windowSizeMs),
    graceMs: windows.kind === "sliding" ? windows.graceMs + 1 : windows.graceMs,
    processor: (settings) =>
      windows.kind === "sliding"
        ? new SlidingWindowProcessor({ ...settings, definition }, windows)
        : new TimeWindowProcessor({ ...settings, definition }, windows),
    reader(operator) {
      const store = operator.getStateStore(definition);
      return ({ key, window }) => store.get(key, window.startMs);
    },
  };
}

function retentionOf(name: string, windows: Windows, givenMs: number | undefined): number {
  const [spanMs, span] =
    windows.kind === "time" || windows.kind === "calendar"
      ? [sizeOf(windows), "the window size"]
      : windows.kind === "session"
        ? [windows.gapMs, "the inactivity gap"]
        : [2 * windows.timeDifferenceMs, "twice the time difference"];
  const minMs = spanMs + windows.graceMs;
  // Java's minimum lets the oldest open session expire, and the window that precedes the oldest open sliding window.
  const neededMs = minMs + { time: 0, calendar: 0, session: 1, sliding: 2 }[windows.kind];
  if (givenMs === undefined || givenMs >= minMs) return Math.max(givenMs ?? 0, neededMs);
  throw new TopologyError(
    `the retentionMs of store ${name} must be at least ${minMs}, ${span} plus the grace period; got ${givenMs}`,
  );
}

/** Adds the store, and then the nodes that `addNodes` creates; it returns the name of the last. */
function windowedTable(
  context: BuildContext,
  storeName: string,
  { windows, emitsFinal, merger }: Windowing,
  options: WindowedOptions,
  inherited: OptionalSerdes,
  addNodes: (create: (aggregation: Aggregation) => Processor) => string,
): Table {
  const spec = {
    ...context.serdes(options, inherited),
    logging: options.logging,
    // As in Java.
    caching: (options.caching ?? true) && (!emitsFinal || windows.kind === "time" || windows.kind === "calendar"),
    isQueryable: options.store !== undefined,
    isTimeOrdered: emitsFinal,
    retentionMs: retentionOf(storeName, windows, options.retentionMs),
  };
  const store =
    windows.kind === "session"
      ? sessionStore(storeName, spec, windows, merger!)
      : windowStore(storeName, spec, windows);
  context.graph.addStore(store.definition);
  let sendsOldValues = false;
  return {
    context,
    node: addNodes((aggregation) => store.processor({ aggregation, emitsFinal, sendsOldValues })),
    key: store.keySerde,
    value: options.value ?? inherited.value ?? null,
    queryableName: options.store ?? null,
    isVersioned: false,
    graceMs: store.graceMs,
    // The timestamp of a session is its end.
    windowSizeMs: windows.kind === "session" ? 0 : sizeOf(windows),
    enableOldValues: () => (sendsOldValues = true),
    view: () => ({
      stores: [storeName],
      historyRetentionMs: null,
      open(operator) {
        const read = store.reader(operator);
        return { get: (key) => read(key as Windowed<unknown>) };
      },
    }),
  };
}

export function aggregateWindows(
  grouped: GroupedStream,
  windowing: Windowing,
  aggregation: Aggregation,
  options: WindowedOptions,
): Table {
  const { context } = grouped;
  // Unlike Java's other counts, that of sliding windows skips no number.
  const naming =
    windowing.windows.kind === "sliding" && aggregation.label === "count" ? "aggregate" : aggregation.label;
  const { storeName, name } = aggregateNames(grouped, { ...aggregation, label: naming }, options);
  return windowedTable(context, storeName, windowing, options, resultSerdes(grouped, aggregation), (create) => {
    const parents = [partitioned(grouped, storeName).node];
    const label = `windowed ${aggregation.label}`;
    context.addProcessor({
      name,
      label,
      parents,
      stores: [storeName],
      holdsRecords: windowing.emitsFinal,
      create: () => create(aggregation),
    });
    return name;
  });
}

export function aggregateCogroupWindows(
  cogroup: Cogroup,
  windowing: Windowing,
  initializer: UserFunction,
  options: WindowedOptions,
): Table {
  const { context, key } = cogroup.keys().next().value!;
  const storeName = context.storeName(COGROUP_PREFIX, options.store);
  return windowedTable(context, storeName, windowing, options, { key }, (create) =>
    addCogroupNodes(cogroup, storeName, options.name, (aggregator) =>
      create({ label: "aggregate", initializer, aggregator }),
    ),
  );
}
