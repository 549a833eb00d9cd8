/** The seeded inputs of `pnpm bench streams`. */
import { randomBelow, seededRandom } from "@vitrine/core";
import type { ProducerRecord } from "@vitrine/kafka-client";

export interface Workload {
  /** For `--only`, and the name of the topology. */
  readonly name: string;
  readonly title: string;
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

export const WORKLOADS: readonly Workload[] = [
  WORD_COUNT,
  {
    name: "window",
    title: "sum per minute, 10,000 keys",
    topics: ["amounts"],
    count: 1_500_000,
    fanOut: 0,
    isTable: true,
    record: (index) => ({
      topic: "amounts",
      key: `account${below(10_000)}`,
      value: long(below(1_000)),
      timestampMs: START_MS + Math.floor(index / 5) + below(5_000),
    }),
  },
  {
    name: "stream-join",
    title: "stream-stream join, 10 s window",
    topics: ["orders", "payments"],
    count: 300_000,
    fanOut: 0,
    isTable: false,
    record: (index) => ({
      topic: index % 2 === 0 ? "orders" : "payments",
      key: `order${Math.imul(index >> 1, 0x9e3779b1) >>> 0}`,
      value: payload(index),
      timestampMs: START_MS + (index >> 1) + (index % 2) * below(5_000),
    }),
  },
];
