/** Where `vitrine/streams` deliberately differs from Java. The test checks that each difference still occurs. */
import type { Case, Output, Result } from "./case.ts";
import { DOWNSTREAM_DIFFERENCES } from "./downstream-differences.ts";

export interface Difference {
  readonly name: string;
  readonly reason: string;
  /** Matches the names of cases, at least one of which shows the difference. */
  readonly example: RegExp;
  /** Removes the difference from a result. It is applied to both results. */
  readonly erase: (result: Result, given: Case) => Result;
}

/** `change` returns null to remove an output. */
function mapOutputs(result: Result, change: (output: Output) => Output | null): Result {
  return { ...result, steps: result.steps.map((outputs) => outputs.map(change).filter((output) => output !== null)) };
}

const JOIN_WINDOW_CHANGELOG = /(?:(?:JOIN|OUTER)(?:THIS|OTHER)-\d+|(?:this|other)-join)-store-changelog$/;
const SUBSCRIPTION_CHANGELOG = /(?:SUBSCRIPTION-STATE-STORE-\d+|subscription-store)-changelog$/;
const RESPONSE_TOPIC = /(?:SUBSCRIPTION-RESPONSE-\d+|subscription-response)-topic$/;

const JOIN_DIFFERENCES: readonly Difference[] = [
  {
    name: "the changelogs of join stores have no record headers",
    reason: "No join reads them. Java logs them, but its stores discard them.",
    example: /^joins: stream-stream/,
    erase: (result) =>
      mapOutputs(result, (output) => {
        const [topic, key, value, timestampMs] = output;
        const isJoinStore = JOIN_WINDOW_CHANGELOG.test(topic) || SUBSCRIPTION_CHANGELOG.test(topic);
        return isJoinStore ? [topic, key, value, timestampMs, []] : output;
      }),
  },
  {
    name: "a stream-stream join does not log records without a value",
    reason: "Java logs a tombstone for a key that never existed, which also uses up a sequence number.",
    example: /^joins: stream-stream/,
    erase: (result) =>
      mapOutputs(result, (output) => {
        const [topic, key, value, timestampMs, headers] = output;
        if (!JOIN_WINDOW_CHANGELOG.test(topic)) return output;
        return value === null ? null : [topic, key!.slice(0, -4), value, timestampMs, headers];
      }),
  },
  {
    name: "the changelog of a stream-table join's buffer has event times",
    reason: "Java leaves the timestamps to the producer's clock. Restoring does not read them.",
    example: /^joins: stream-table .* grace/,
    erase: (result) =>
      mapOutputs(result, (output) => {
        const [topic, key, value, , headers] = output;
        return topic.endsWith("-Buffer-changelog") ? [topic, key, value, 0, headers] : output;
      }),
  },
  {
    name: "an inner foreign-key join responds to the end of a subscription",
    reason: "SJ15: otherwise a delayed response can restore a deleted result.",
    example: /^joins: foreign-key join/,
    erase: (result) =>
      mapOutputs(result, (output) => (RESPONSE_TOPIC.test(output[0]) && output[2] === "\0".repeat(17) ? null : output)),
  },
  {
    name: "an inner foreign-key join can repeat a result when a row changes twice",
    reason: "SJ16: it subscribes again after a stale response, where Java can keep a result that must be deleted.",
    example: /changes twice$/,
    erase(result, { name }) {
      if (!/foreign-key join, .* changes twice$/.test(name)) return result;
      const table = new Map<string | null, string | null>();
      return mapOutputs(result, (output) => {
        const [topic, key, value] = output;
        if (topic !== "out" || (table.get(key) ?? null) === value) return null;
        table.set(key, value);
        return output;
      });
    },
  },
  {
    name: "a foreign-key join joins an empty foreign value",
    reason: "Java's response format cannot distinguish it from a missing row, so Java deletes the result.",
    example: /empty foreign value/,
    erase: (result, { name }) =>
      name.endsWith("empty foreign value")
        ? mapOutputs(result, ([topic, key, value, timestampMs, headers]) => {
            const shared = topic === "out" ? null : RESPONSE_TOPIC.test(topic) ? value!.slice(1) : value;
            return [topic, key, shared, timestampMs, headers];
          })
        : result,
  },
];

const WINDOW_DIFFERENCES: readonly Difference[] = [
  {
    name: "the changelog of a suppression buffer has event times, and the order of the updates",
    reason: "Java uses the producer's clock, and the order of a hash set. Each key occurs once per commit.",
    example: /^windows: suppress/,
    erase(result, { program }) {
      const named = program.operators.filter(({ op }) => op === "suppress").map(({ name }) => `app-${name}-store-`);
      const isBuffer = ([topic]: Output) => ["app-KTABLE-SUPPRESS-", ...named].some((start) => topic.startsWith(start));
      const steps = result.steps.map((outputs) => [
        ...outputs.filter((output) => !isBuffer(output)),
        ...outputs
          .filter(isBuffer)
          .map(([topic, key, value, , headers]): Output => [topic, key, value, 0, headers])
          .toSorted((a, b) => Buffer.compare(Buffer.from(a[0] + a[1]!), Buffer.from(b[0] + b[1]!))),
      ]);
      return { ...result, steps };
    },
  },
  {
    name: "whether a window accepts a record depends only on the operator's time",
    reason: "SW1, SW6: in Java, it also depends on the cache, the retention and a cogroup's input. See `sketchCase`.",
    example: /at its limit$/,
    erase: (result, { name }) =>
      name.endsWith("at its limit") ? { ...result, steps: result.steps.slice(0, -1) } : result,
  },
  {
    name: "a final result is emitted even if the record that closes its window also expires it",
    reason: "SW5: Java writes the record first, and then no longer finds the window.",
    example: /jump in time/,
    erase: (result, { name }) =>
      name.endsWith("jump in time")
        ? mapOutputs(result, (output) => (output[1]!.includes(":lost@") ? null : output))
        : result,
  },
];

/** Changes the entries that a store's user has read with a matching method. */
function mapReads(result: Result, method: RegExp, change: (entries: string[]) => string[]): Result {
  return mapOutputs(result, (output) => {
    const [topic, key, value, timestampMs, headers] = output;
    if (topic !== "reads" || !method.test(key ?? "")) return output;
    return [topic, key, change(value!.split(" ")).join(" "), timestampMs, headers];
  });
}

const STORE_DIFFERENCES: readonly Difference[] = [
  {
    name: "a backward scan omits rows that were deleted in the cache",
    reason: "Java can return them with a null value.",
    example: /^stores: keyValue, cached/,
    erase: (result) =>
      mapReads(result, /^(?:reverse|backward)/, (entries) => entries.filter((entry) => !entry.endsWith("=null"))),
  },
  {
    name: "a scan of windows or sessions does not interleave keys",
    reason: "SS1: Java sorts by key and time as one string, so a key with a zero byte can precede its own prefix.",
    example: /^stores: window, uncached/,
    erase: (result) =>
      mapReads(result, /^(?:fetchRange|fetchAll|all)/, (entries) =>
        entries.toSorted((a, b) => Number(a.startsWith("a\0@")) - Number(b.startsWith("a\0@"))),
      ),
  },
  {
    name: "a cached window store finds all keys of a range",
    reason: "Java misses the rows of the range's first key if its last key is that key and a zero byte.",
    example: /^stores: window, cached/,
    erase(result, { name, program }) {
      if (!/^stores: .*window, cached/i.test(name)) return result;
      const without = mapReads(result, /^fetchRange$/, (entries) => entries.filter((entry) => !entry.startsWith("a@")));
      const steps = result.steps.map((outputs, at) => {
        const step = program.steps[at]!;
        return "key" in step && step.key === "a\0" ? without.steps[at]! : outputs;
      });
      return { ...result, steps };
    },
  },
  {
    name: "a window store with duplicates does not log a null value",
    reason: "Both ignore the write, but Java logs a tombstone, which also uses up a sequence number.",
    example: /^stores: window with duplicates/,
    erase: (result, { program }) =>
      mapOutputs(result, (output) => {
        const [topic, key, value, timestampMs, headers] = output;
        if (topic !== "app-probed-changelog" || !program.operators.some(({ duplicates }) => duplicates)) return output;
        return value === null ? null : [topic, key!.slice(0, -4), value, timestampMs, headers];
      }),
  },
];

export const DIFFERENCES: readonly Difference[] = [
  ...STORE_DIFFERENCES,
  ...WINDOW_DIFFERENCES,
  ...JOIN_DIFFERENCES,
  ...DOWNSTREAM_DIFFERENCES,
  {
    name: "a versioned store does not log a write that it ignored as too old",
    reason: "Java logs it, and compaction can then keep it instead of the key's latest value.",
    example: /table source, versioned/,
    erase: (result, { program }) =>
      program.operators.reduce((rest, { materialized = {}, storeType }) => {
        const retentionMs = storeType === "versioned" ? materialized.retentionMs : materialized.historyRetentionMs;
        if (retentionMs === undefined) return rest;
        let timeMs = 0;
        return mapOutputs(rest, (output) => {
          if (output[0] !== `app-${materialized.store}-changelog`) return output;
          timeMs = Math.max(timeMs, output[3]);
          return output[3] < timeMs - retentionMs ? null : output;
        });
      }, result),
  },
  {
    name: "describe() names a topic extractor by its function's name",
    reason: "Java prints the class and address of a lambda.",
    example: /dynamic topics/,
    erase: (result) => ({ ...result, description: result.description.replaceAll(/(?<=extractor class: ).*/g, "") }),
  },
  {
    name: "dead letters have more headers, and their own error texts",
    reason: "They keep the record's headers and name the operator and stage. Exception classes differ by language.",
    example: /dead-letter/,
    erase: (result) =>
      mapOutputs(result, (output) => {
        const [topic, key, value, timestampMs, headers] = output;
        const shared = headers.filter(([name]) => /^__streams\.errors\.(?:topic|partition|offset)$/.test(name));
        return topic === "app-dlq" ? [topic, key, value, timestampMs, shared] : output;
      }),
  },
];
