/** Figures that several pages show. Those that the books cannot know exactly, such as sizes, get bounds. */
import {
  type BookedRecord,
  type Books,
  type Departure,
  type GroupBook,
  type Period,
  sum,
  type TopicBook,
} from "./books.ts";
import { between, bytes, type Claim, count, duration, either, says } from "./claims.ts";

/** A record's framing and a batch header together are smaller, and so is a transaction marker. */
const OVERHEAD_BYTES = 100;
/** Rates are averages over five seconds, which reach the page a little later. */
const RATE_MEMORY_MS = 15_000;
/** A new leader has measured for less time. */
const RATE_WINDOW_MIN_SECONDS = 1;

const payloadBytes = (records: readonly BookedRecord[]) =>
  sum(records.map(({ key, value }) => key.length + value.length));

export const isRecent = ({ toMs }: Period) => toMs > Date.now() - RATE_MEMORY_MS;

export function recentRecords(topics: readonly TopicBook[], partition?: number): BookedRecord[] {
  return topics
    .flatMap(({ writes }) => writes.filter(isRecent))
    .flatMap(({ records }) => records.filter((record) => record.partition === (partition ?? record.partition)));
}

/** At a quiet point a rate is decaying, or zero. `steadyTransactions` and `demo` check rates under load. */
export const fadingRate = (topics: readonly TopicBook[], partition?: number) =>
  between(0, recentRecords(topics, partition).length / RATE_WINDOW_MIN_SECONDS);

export function fadingByteRate(topic: TopicBook): Claim {
  const records = recentRecords([topic]);
  return says`${bytes(0, (payloadBytes(records) + 2 * records.length * OVERHEAD_BYTES) / RATE_WINDOW_MIN_SECONDS)}/s`;
}

export function sizeOf(books: Books, topic: TopicBook, partition?: number): Claim {
  const entries = partition === undefined ? topic.logs.flat() : topic.logs[partition]!;
  const records = entries.filter((entry) => entry !== "marker");
  const kept = topic === books.profiles ? [...new Map(records.map((one) => [one.key, one])).values()] : records;
  return bytes(payloadBytes(kept), payloadBytes(records) + entries.length * OVERHEAD_BYTES);
}

/**
 * After an election, the new leader knows only the timestamp of the last record. A write that an isolated leader has
 * acknowledged may count too.
 */
export function lastWrite({ kafkaWrites }: Books, topic: TopicBook): Period {
  const { records, toMs } = topic.writes.at(-1)!;
  const lastKafkaMs = kafkaWrites.findLast((one) => one.topic === topic)?.toMs ?? 0;
  return { fromMs: records[0]!.timestamp, toMs: Math.max(toMs, lastKafkaMs) };
}

/** The timestamp of the oldest unread record. Compaction may have removed any record that has a successor. */
export function oldestUnread({ topic, committed }: GroupBook, partition?: number): Period {
  const unread = topic.logs
    .flatMap((log, at) => (at === (partition ?? at) ? log.slice(committed[at]) : []))
    .filter((entry) => entry !== "marker");
  const latestByKey = new Map(unread.map(({ key, timestamp }) => [key, timestamp]));
  return { fromMs: Math.min(...unread.map(({ timestamp }) => timestamp)), toMs: Math.min(...latestByKey.values()) };
}

export function oldestWaitingJob({ emails, waitingJobs }: Books): Period {
  const { timestamp } = emails.records.at(-waitingJobs)!;
  return { fromMs: timestamp, toMs: timestamp };
}

/** Kafka's rule: Java's hash code of the group id selects a partition of the offsets topic. */
export function offsetsPartitionOf(group: string, partitions: number): number {
  return Math.abs(Buffer.from(group).reduce((total, code) => (Math.imul(total, 31) + code) | 0, 0)) % partitions;
}

export function coordinatorOf({ internalTopics }: Books, { name }: GroupBook) {
  const placements = internalTopics.get("__consumer_offsets")!;
  const partition = offsetsPartitionOf(name, placements.length);
  return { partition, broker: placements[partition]!.leader };
}

const DEPARTURES = {
  kill: { state: "down", event: "went down" },
  stop: { state: "stopped", event: "stopped" },
  isolate: { state: "isolated", event: "was isolated" },
} as const;

export const stateOf = ({ downBroker, lastDeparture }: Books, broker: number) =>
  broker === downBroker ? DEPARTURES[lastDeparture!.action].state : "online";

/** The duration is left out if the gateway learned of the moves before the failure. */
export function failover({ broker, action, leaders, fromMs, toMs }: Departure): Claim {
  const event = says`Broker ${broker} ${DEPARTURES[action].event}:`;
  const took = either("", says` in about ${duration(0, toMs - fromMs)}`);
  return says`${event} ${count(leaders, "leader")} moved${took}`;
}
