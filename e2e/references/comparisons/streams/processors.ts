/** Users of the Processor API. `Processors.java` is their counterpart. */
import {
  type Cancellable,
  type Entries,
  type KeyValueStore,
  type Processor,
  type ProcessorContext,
  type PunctuationType,
  serdes,
  type SessionStore,
  type StoreBuilder,
  Stores,
  type VersionedKeyValueStore,
  type WindowStore,
} from "@vitrine/streams";
import type { Operator } from "./case.ts";
import { type Functions, KEYS, text } from "./functions.ts";

type AnyProcessor = Processor<unknown, unknown, unknown, unknown>;

export function storeBuilder({ materialized, storeType, scale = 1, duplicates = false }: Operator): StoreBuilder {
  const { store: name = "", caching = false, retentionMs = 0 } = materialized!;
  const strings = { key: serdes.string(), value: serdes.string() };
  const windows = { ...strings, caching, retentionMs, windowSizeMs: 10 * scale, retainDuplicates: duplicates };
  switch (storeType!) {
    case "keyValue":
      return Stores.keyValueStore(name, { ...strings, caching });
    case "timestampedKeyValue":
      return Stores.timestampedKeyValueStore(name, { ...strings, caching });
    case "versioned":
      return Stores.versionedKeyValueStore(name, { ...strings, historyRetentionMs: retentionMs });
    case "window":
      return Stores.windowStore(name, windows);
    case "timestampedWindow":
      return Stores.timestampedWindowStore(name, windows);
    case "session":
      return Stores.sessionStore(name, { ...strings, caching, retentionMs });
  }
}

export function entries(rows: Entries<unknown, unknown>): string[] {
  return Array.from(rows, ([key, value]) => `${text(key)}=${text(value)}`);
}

/** Writes each record to the store, and forwards the result of every kind of read. */
export function storeUser(f: Functions, operator: Operator): AnyProcessor {
  const { storeType = "keyValue", scale = 1 } = operator;
  return {
    process(record, context) {
      const { key, timestampMs } = record;
      if (key === null) return;
      const isStamped = storeType.startsWith("timestamped") && record.value !== null;
      const value = isStamped ? { value: record.value, timestampMs } : record.value;
      const store = context.getStateStore(operator.materialized!.store!);
      const report = (read: string, result: unknown) => context.forward({ key: read, value: text(result) });
      const list = (read: string, rows: Entries<unknown, unknown>) => report(read, entries(rows).join(" "));
      const other = KEYS[f.pick(6, key, timestampMs)]!;
      const fromMs = Math.max(0, timestampMs - f.pick(30, key, timestampMs) * scale);
      const toMs = fromMs + f.pick(25, key, timestampMs) * scale;
      const choice = f.pick(5, key, timestampMs);
      if (storeType === "keyValue" || storeType === "timestampedKeyValue") {
        const rows = store as KeyValueStore<unknown, unknown>;
        if (choice === 0) report("delete", rows.delete(key));
        else if (choice === 1 && value !== null) report("putIfAbsent", rows.putIfAbsent(key, value));
        else rows.put(key, value);
        report("get", rows.get(other));
        list("range", rows.range(key, other));
        list("range from", rows.range(other, null));
        list("reverseRange", rows.reverseRange(other, key));
        list("reverseRange to", rows.reverseRange(null, other));
        list("all", rows.all());
        list("reverseAll", rows.reverseAll());
        if (other !== "") list("prefixScan", rows.prefixScan(other));
      } else if (storeType === "versioned") {
        const versions = store as VersionedKeyValueStore<unknown, unknown>;
        if (choice === 0) report("delete", versions.delete(key, timestampMs));
        else report("put", versions.put(key, value, timestampMs));
        report("get", versions.get(other));
        report("get as of", versions.get(key, fromMs));
        report("get other as of", versions.get(other, toMs));
      } else if (storeType === "session") {
        const sessions = store as SessionStore<unknown, unknown>;
        const endMs = timestampMs - (timestampMs % (3 * scale));
        const startMs = Math.max(0, endMs - f.pick(3, key, timestampMs) * 3 * scale);
        if (choice === 0) sessions.remove({ key, window: { startMs, endMs } });
        else sessions.put({ key, window: { startMs, endMs } }, value);
        report("fetchSession", sessions.fetchSession(key, startMs, endMs));
        list("fetch", sessions.fetch(other));
        list("fetchRange", sessions.fetchRange(other, key));
        list("findSessions", sessions.findSessions(key, fromMs, toMs));
      } else {
        const windows = store as WindowStore<unknown, unknown>;
        const stepMs = 5 * scale;
        windows.put(key, value, timestampMs - (timestampMs % stepMs));
        if (!operator.duplicates) report("get", windows.get(key, fromMs - (fromMs % stepMs)));
        list("fetch", windows.fetch(key, fromMs, toMs));
        list("backwardFetch", windows.backwardFetch(key, fromMs, toMs));
        list("fetchRange", windows.fetchRange(other, key, fromMs, toMs));
        list("fetchRange from", windows.fetchRange(other, null, fromMs, toMs));
        list("fetchAll", windows.fetchAll(fromMs, toMs));
        list("all", windows.all());
      }
    },
  };
}

export function punctuator(): AnyProcessor {
  let count = 0;
  let cancelled: Cancellable | undefined;
  const schedule = (context: ProcessorContext<unknown, unknown>, key: string, ms: number, type: PunctuationType) =>
    context.schedule(ms, type, () =>
      context.forward({ key, value: `${count} ${context.currentStreamTimeMs()} ${context.currentSystemTimeMs()}` }),
    );
  return {
    init(context) {
      schedule(context, "stream", 10, "STREAM_TIME");
      schedule(context, "wall", 100, "WALL_CLOCK_TIME");
    },
    process(record, context) {
      count++;
      if (count === 10) cancelled = schedule(context, "cancelled", 1009, "STREAM_TIME");
      if (count === 20) schedule(context, "later", 73, "WALL_CLOCK_TIME");
      if (count === 40) cancelled!.cancel();
      context.forward(record);
    },
  };
}

export function describer(f: Functions): AnyProcessor {
  return {
    process({ key, value, timestampMs, headers }, context) {
      const { topic, offset } = context.recordMetadata()!;
      context.forward({
        key,
        value: f.value("at", value, `${topic}/${offset}`, context.currentStreamTimeMs()),
        timestampMs: timestampMs + f.pick(4, key, value),
        headers: [...headers, { key: "count", value: Buffer.from(String(headers.length)) }],
      });
    },
  };
}

export function writer(f: Functions): Processor<unknown, unknown, never, never> {
  return {
    process({ key, value }, context) {
      if (key !== null)
        context.getStateStore<KeyValueStore<unknown, unknown>>("global").put(key, f.value("put", value));
    },
  };
}

export function reader(f: Functions): AnyProcessor {
  return {
    process({ key, value }, context) {
      context.forward({
        key,
        value: context.getStateStore<KeyValueStore<unknown, unknown>>("global").get(f.key(value)),
      });
    },
  };
}

export function dispatcher(f: Functions): AnyProcessor {
  return {
    process(record, context) {
      const choice = f.pick(3, record.key, record.value);
      context.forward(record, choice === 2 ? undefined : `child${choice}`);
    },
  };
}
