/** Finds the partitions that have given keys: by querying the leaders, or on Apache Kafka by a scan (TB6, TB7). */
import { httpProblem, type Problem } from "@vitrine/api";
import { isLoadingKeys, KafkaError, type KeyStates, retry, UNAVAILABLE_MS, untilMetadata } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { LATEST_KEYS_MAX } from "@vitrine/protocol/types";
import { binaryStringOf } from "@vitrine/protocol";
import { type Holders, UNKNOWN_TIMESTAMP } from "./place-records.ts";
import type { KeyLocations } from "./scan-for-keys.ts";

/** More keys make a scan worth more time. */
const SCAN_MS = { base: 5_000, perKey: 5, max: 20_000 } as const;
const STRAY_CHECK_MS = 5_000;
const ELECTION_MS = 5_000;
const LISTED_PARTITIONS_MAX = 10;
/** For all partitions together, and half of what `KeyStates` accepts. */
const QUERY_BYTES_MAX = 8 << 20;

export interface Lookup {
  readonly engine: Engine;
  readonly topic: TopicInfo;
  readonly keys: readonly Uint8Array[];
  readonly timeoutMs: number;
  readonly shouldWithdraw?: (() => boolean) | undefined;
}

/** For each key: where it is, or why that is unknown. */
type Located = (Holders | Problem)[];

/** Each leader has a table of its keys (CW8), so the cost depends on the number of keys and not on the topic's size. */
export async function queryLeaders(states: KeyStates, lookup: Lookup): Promise<Located> {
  const { engine, topic, keys, timeoutMs } = lookup;
  const startMs = performance.now();
  const isRetriable = (error: unknown) => {
    if (!(error instanceof KafkaError) || !error.failure.retriable) return false;
    const isOutage = !isLoadingKeys(error.failure) && performance.now() - startMs >= UNAVAILABLE_MS;
    return !(isOutage && lookup.shouldWithdraw?.() === true);
  };
  const located: Located = [];
  try {
    for (const group of groupsOf(keys, topic.partitions.length)) {
      const query = () => states.of(engine.topicById(topic.topicId) ?? topic, group, null);
      for (const found of await retry(query, { timeoutMs, isRetriable, wakeOn: engine })) {
        const holders: Holders = new Map();
        for (const [at, state] of found)
          holders.set(at, state === "transaction" ? UNKNOWN_TIMESTAMP : state.timestampMs);
        // The caller assigns its records to the partitions that it knew.
        const isBeyond = holders.keys().some((partition) => partition >= topic.partitions.length);
        located.push(isBeyond ? unavailable(`partitions were just added to ${topic.name}`) : holders);
      }
    }
    return located;
  } catch (error) {
    if (!(error instanceof KafkaError) || !error.failure.retriable) throw error;
    const problem = unavailable(error.message);
    return keys.map((_, at) => located[at] ?? problem);
  }
}

/**
 * TB11. It waits for leaders that are reading their logs, because lookups would have to read them too. Any other
 * failure is left to the lookups, which know how to wait for an election and what to report.
 */
export async function mayHaveStrays(states: KeyStates, topic: TopicInfo, savedLookups: number): Promise<boolean> {
  const isRetriable = (error: unknown) => error instanceof KafkaError && isLoadingKeys(error.failure);
  try {
    return await retry(() => states.mayHaveStrays(topic, savedLookups), { timeoutMs: STRAY_CHECK_MS, isRetriable });
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return true;
  }
}

/** Every partition gets all keys of a query, so a wide topic takes fewer at a time. */
function* groupsOf(keys: readonly Uint8Array[], partitionCount: number): Generator<Uint8Array[]> {
  let group: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const key of keys) {
    const isFull =
      (group.length + 1) * partitionCount > LATEST_KEYS_MAX ||
      (sizeBytes + key.length) * partitionCount > QUERY_BYTES_MAX;
    if (isFull && group.length > 0) {
      yield group;
      [group, sizeBytes] = [[], 0];
    }
    group.push(key);
    sizeBytes += key.length;
  }
  yield group;
}

export async function scanTopic({ engine, topic, keys, timeoutMs }: Lookup): Promise<Located> {
  // Only Apache Kafka needs a scan, so a start does not load the search code.
  const { scanForKeys } = await import("./scan-for-keys.ts");
  const scanMs = Math.min(SCAN_MS.base + SCAN_MS.perKey * (keys.length - 1), SCAN_MS.max, timeoutMs);
  const texts = keys.map(binaryStringOf);
  const scan = (current: TopicInfo) => scanForKeys(engine, current, texts, scanMs);
  const deadline = performance.now() + Math.min(timeoutMs, scanMs + ELECTION_MS);
  const { partitionsByKey, unchecked, unreplicated } = await acrossElection(engine, topic, scan, deadline);
  return texts.map((text) => {
    const found = partitionsByKey.get(text) ?? new Set<number>();
    const missed = unchecked.filter((partition) => !found.has(partition));
    if (missed.length === 0) return new Map(found.values().map((partition) => [partition, UNKNOWN_TIMESTAMP]));
    return unavailable(
      missed.every((partition) => unreplicated.includes(partition))
        ? `the newest records of ${listOf(missed)} are not replicated yet`
        : `${listOf(missed)} could not be searched within ${scanMs} ms`,
    );
  });
}

/** Other writes wait through an election, so a scan that failed because of one is repeated with the new leaders. */
async function acrossElection(
  engine: Engine,
  topic: TopicInfo,
  scan: (topic: TopicInfo) => Promise<KeyLocations>,
  deadline: number,
): Promise<KeyLocations> {
  const epochs = topic.partitions.map(({ leaderEpoch }) => leaderEpoch);
  const found = await scan(topic);
  if (found.unchecked.length === 0) return found;
  const current = () => engine.topicById(topic.topicId) ?? topic;
  const hasLeaders = () => found.unchecked.every((at) => current().partitions[at]?.leader !== -1);
  const isElected = () => found.unchecked.some((at) => current().partitions[at]?.leaderEpoch !== epochs[at]);
  return (await untilMetadata(engine, hasLeaders, deadline, [topic.name])) && isElected() ? scan(current()) : found;
}

function unavailable(detail: string): Problem {
  const hint = "retry later, or specify the partition";
  return httpProblem("key-lookup-failed", detail, { hint });
}

function listOf(partitions: readonly number[]): string {
  if (partitions.length > LISTED_PARTITIONS_MAX) return `${partitions.length} partitions`;
  return `${partitions.length === 1 ? "partition" : "partitions"} ${partitions.join(", ")}`;
}
