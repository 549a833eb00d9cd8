/** The seeded inputs of `pnpm bench streams`. */
import { randomBelow, seededRandom } from "@vitrine/core";
import type { ProducerRecord } from "@vitrine/kafka-client";

export interface Workload {
  /** For `--only`. */
  readonly name: string;
  readonly title: string;
  readonly topology: string;
  readonly guarantee: "exactly_once_v2" | "at_least_once";
  readonly topics: readonly string[];
  /** Input records in all topics. */
  readonly count: number;
  /** How many records each input record causes in a repartition topic. */
  readonly fanOut: number;
  /** Whether only the last output of each key counts. The others depend on when caches are flushed. */
  readonly isTable: boolean;
  record(index: number): ProducerRecord;
}

const START_MS = Date.UTC(2026, 0, 1);
const WORDS_PER_LINE = 10;
const USERS = 100_000;
const random = seededRandom(1);
const below = (limit: number) => randomBelow(random, limit);
/** Word frequencies follow Zipf's law, as in natural text. */
const word = () => `word${Math.floor(50_000 ** (below(1e9) / 1e9))}`;
const payload = (index: number) => `${index}`.padEnd(50, ".");

function long(value: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeUInt32BE(value, 4);
  return bytes;
}

const WORD_COUNT: Workload = {
  name: "word-count",
  title: "word count",
  topology: "word-count",
  guarantee: "exactly_once_v2",
  topics: ["lines"],
  count: 150_000,
  fanOut: WORDS_PER_LINE,
  isTable: true,
  record: (index) => ({
    topic: "lines",
    key: String(index),
    value: Array.from({ length: WORDS_PER_LINE }, word).join(" "),
    timestampMs: START_MS + index,
  }),
};

const EXACTLY_ONCE = { guarantee: "exactly_once_v2", fanOut: 0 } as const;

export const WORKLOADS: readonly Workload[] = [
  WORD_COUNT,
  { ...WORD_COUNT, name: "word-count-at-least-once", title: "word count, at-least-once", guarantee: "at_least_once" },
  {
    ...EXACTLY_ONCE,
    name: "window",
    title: "sum per minute, 10,000 keys",
    topology: "window",
    topics: ["amounts"],
    count: 1_500_000,
    isTable: true,
    record: (index) => ({
      topic: "amounts",
      key: `account${below(10_000)}`,
      value: long(below(1_000)),
      timestampMs: START_MS + Math.floor(index / 5) + below(5_000),
    }),
  },
  {
    ...EXACTLY_ONCE,
    name: "stream-join",
    title: "stream-stream join, 10 s window",
    topology: "stream-join",
    topics: ["orders", "payments"],
    count: 300_000,
    isTable: false,
    record: (index) => ({
      topic: index % 2 === 0 ? "orders" : "payments",
      key: `order${Math.imul(index >> 1, 0x9e3779b1) >>> 0}`,
      value: payload(index),
      timestampMs: START_MS + (index >> 1) + (index % 2) * below(5_000),
    }),
  },
  {
    ...EXACTLY_ONCE,
    name: "table-join",
    title: "stream-table join, 100,000 rows",
    topology: "table-join",
    topics: ["users", "clicks"],
    count: 1_000_000,
    isTable: false,
    record: (index) => ({
      topic: index < USERS ? "users" : "clicks",
      key: `user${index < USERS ? index : below(USERS)}`,
      value: payload(index),
      timestampMs: START_MS + index,
    }),
  },
];

export const DOCUMENT_BYTES = 1_000;

/** Every document has its own key, and keys arrive in no order. */
export function documentRecord(index: number): ProducerRecord {
  const key = `document${Math.imul(index, 0x9e3779b1) >>> 0}`;
  return { topic: "documents", key, value: key.padEnd(DOCUMENT_BYTES, "."), timestampMs: START_MS + index };
}
