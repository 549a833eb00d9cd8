/** The stream operators that look at one record at a time. */
import type { Named } from "../api/options.ts";
import type { StreamRecord } from "../api/record.ts";
import type { BuiltInProcessor, Operator } from "../core/operator.ts";
import { printRecord, shown } from "../values.ts";
import { checkedPair, syncResult, type UserFunction } from "./arguments.ts";
import type { Flow, Stream } from "./context.ts";

type Process = BuiltInProcessor<unknown, unknown, unknown, unknown>["process"];

export const NEW_VALUE = { value: null };
export const NEW_KEY = { key: null, needsRepartition: true };

export function withKeyValue<K, V>(record: StreamRecord<unknown, unknown>, key: K, value: V): StreamRecord<K, V> {
  return { key, value, timestampMs: record.timestampMs, headers: record.headers };
}

export const passThrough: Process = (record, operator) => operator.emit(record);

/** Returns the new node's name. */
export function addStep({ context, node }: Flow, name: string, label: string, process: Process): string {
  context.addProcessor({ name, label, parents: [node], create: () => ({ process }) });
  return name;
}

function step(stream: Stream, type: string, label: string, { name }: Named, process: Process): Stream {
  return { ...stream, node: addStep(stream, stream.context.nodeName(`KSTREAM-${type}-`, name), label, process) };
}

/** A string is iterable too, but emitting its characters is never what was meant. */
function checkedIterable(result: unknown, operator: Operator): Iterable<unknown> {
  const items = syncResult(result, operator);
  if (typeof items === "object" && items !== null && Symbol.iterator in items) return items as Iterable<unknown>;
  throw new TypeError(`the function must return an array or another iterable object; got ${shown(result)}`);
}

export function filter(stream: Stream, label: "filter" | "filterNot", test: UserFunction, named: Named): Stream {
  const wanted = label === "filter";
  return step(stream, "FILTER", label, named, (record, operator) => {
    if (Boolean(syncResult(test(record.key, record.value), operator)) === wanted) operator.emit(record);
  });
}

export function selectKey(stream: Stream, label: string, mapper: UserFunction, named: Named): Stream {
  return step({ ...stream, ...NEW_KEY }, "KEY-SELECT", label, named, (record, operator) =>
    operator.emit(withKeyValue(record, syncResult(mapper(record.key, record.value), operator), record.value)),
  );
}

export function map(stream: Stream, mapper: UserFunction, named: Named): Stream {
  return step({ ...stream, ...NEW_KEY, ...NEW_VALUE }, "MAP", "map", named, (record, operator) =>
    emitPair(record, syncResult(mapper(record.key, record.value), operator), operator),
  );
}

export function flatMap(stream: Stream, mapper: UserFunction, named: Named): Stream {
  return step({ ...stream, ...NEW_KEY, ...NEW_VALUE }, "FLATMAP", "flatMap", named, (record, operator) => {
    for (const pair of checkedIterable(mapper(record.key, record.value), operator))
      emitPair(record, syncResult(pair, operator), operator);
  });
}

function emitPair(record: StreamRecord<unknown, unknown>, result: unknown, operator: Operator): void {
  const pair = checkedPair(result);
  operator.emit(withKeyValue(record, syncResult(pair[0], operator), syncResult(pair[1], operator)));
}

export function mapValues(stream: Stream, mapper: UserFunction, named: Named): Stream {
  return step({ ...stream, ...NEW_VALUE }, "MAPVALUES", "mapValues", named, (record, operator) =>
    operator.emit(withKeyValue(record, record.key, syncResult(mapper(record.value, record.key), operator))),
  );
}

export function flatMapValues(stream: Stream, mapper: UserFunction, named: Named): Stream {
  return step({ ...stream, ...NEW_VALUE }, "FLATMAPVALUES", "flatMapValues", named, (record, operator) => {
    for (const value of checkedIterable(mapper(record.value, record.key), operator))
      operator.emit(withKeyValue(record, record.key, syncResult(value, operator)));
  });
}

export function peek(stream: Stream, label: "peek" | "foreach", action: UserFunction, named: Named): Stream {
  return step(stream, label.toUpperCase(), label, named, (record, operator) => {
    syncResult(action(record.key, record.value), operator);
    operator.emit(record);
  });
}

export function print(stream: Stream, options: Named & { readonly label?: string }): void {
  const { label = stream.node } = options;
  step(stream, "PRINTER", "print", options, ({ key, value }) => printRecord(label, key, value));
}

export function merge(stream: Stream, other: Stream, named: Named): Stream {
  const { context } = stream;
  const name = context.nodeName("KSTREAM-MERGE-", named.name);
  const parents = [...new Set([stream.node, other.node])];
  context.addProcessor({ name, label: "merge", parents, create: () => ({ process: passThrough }) });
  return {
    context,
    node: name,
    key: stream.key === other.key ? stream.key : null,
    value: stream.value === other.value ? stream.value : null,
    needsRepartition: stream.needsRepartition || other.needsRepartition,
  };
}
