/**
 * Raw requests to partition leaders and group coordinators for end offsets, aborted transactions and committed offsets.
 */
import { errorFromCode } from "@vitrine/core";
import {
  ApiKey,
  buildBatch,
  newFetchRequest,
  newFetchRequestFetchPartition,
  newFetchRequestFetchTopic,
  newListOffsetsRequest,
  newListOffsetsRequestListOffsetsPartition,
  newListOffsetsRequestListOffsetsTopic,
  newOffsetFetchRequest,
  newOffsetFetchRequestOffsetFetchRequestGroup,
  newOffsetFetchRequestOffsetFetchRequestTopics,
  newProduceRequest,
  newProduceRequestPartitionProduceData,
  newProduceRequestTopicProduceData,
  readRecords,
  splitBatches,
} from "@vitrine/protocol";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { sendRequest, coordinatorOf, partitionsKnownAt } from "./kafka-requests.ts";
import type { Target } from "./target.ts";

const LATEST = -1;
/** Long enough for a broker to restart and catch up on a busy machine. */
const IN_SYNC_TIMEOUT_MS = 90_000;
export const ISOLATION = { read_uncommitted: 0, read_committed: 1 } as const;
export type Isolation = keyof typeof ISOLATION;

export type Brokers = Pick<Target, "brokerIds" | "addressOf">;

/** The address of a responsive broker. */
export async function responsiveAddress(target: Brokers): Promise<string> {
  const addresses = target.brokerIds.map((id) => target.addressOf(id));
  return Promise.any(addresses.map((address) => partitionsKnownAt(address).then(() => address)));
}

export async function leaderOf(target: Brokers, topic: string, partition: number): Promise<string> {
  const partitions = await partitionsKnownAt(await responsiveAddress(target));
  const found = partitions.find((item) => item.topic === topic && item.partitionIndex === partition);
  if (found === undefined || found.leaderId < 0) throw new Error(`${topic}-${partition} has no leader`);
  return target.addressOf(found.leaderId);
}

/** Waits until every broker reports a full ISR for every partition. */
export async function untilInSync(target: Brokers): Promise<void> {
  let behind: readonly string[] = [];
  const isInSync = async (brokerId: number) => {
    const partitions = await partitionsKnownAt(target.addressOf(brokerId));
    const late = partitions.filter(({ isrNodes, replicaNodes }) => isrNodes.length < replicaNodes.length);
    behind = late.map(({ topic, partitionIndex }) => `${topic}-${partitionIndex}`);
    return behind.length === 0;
  };
  await waitFor(async () => (await Promise.all(target.brokerIds.map(isInSync))).every(Boolean), {
    what: () =>
      `all brokers to be there and in sync; ${behind.length} partitions are not: ${behind.slice(0, 3).join()}`,
    timeoutMs: IN_SYNC_TIMEOUT_MS,
    everyMs: 100,
  });
}

/** Writes a non-transactional batch with acks=all. Throws on failure. */
export async function write(target: Target, topic: string, partition: number, values: readonly string[]) {
  const records = buildBatch(
    values.map((value) => ({ key: null, value: Buffer.from(value), timestampMs: Date.now() })),
  );
  const partitionData = [newProduceRequestPartitionProduceData({ index: partition, records })];
  const topicData = [newProduceRequestTopicProduceData({ name: topic, partitionData })];
  const body = newProduceRequest({ acks: -1, timeoutMs: 10_000, topicData });
  const response = await sendRequest(await leaderOf(target, topic, partition), ApiKey.Produce, 11, body);
  throwUnlessNone(response.responses[0]!.partitionResponses[0]!.errorCode, `${topic}-${partition}`);
}

/** The high watermark, or the last stable offset with read_committed. */
export async function endOffset(target: Target, topic: string, partition: number, isolation: Isolation) {
  const partitions = [newListOffsetsRequestListOffsetsPartition({ partitionIndex: partition, timestamp: LATEST })];
  const topics = [newListOffsetsRequestListOffsetsTopic({ name: topic, partitions })];
  const body = newListOffsetsRequest({ replicaId: -1, isolationLevel: ISOLATION[isolation], topics });
  const response = await sendRequest(await leaderOf(target, topic, partition), ApiKey.ListOffsets, 7, body);
  const found = response.topics[0]!.partitions[0]!;
  throwUnlessNone(found.errorCode, `${topic}-${partition}`);
  return found.offset;
}

/** Fetches repeatedly, up to the high watermark. */
export async function fetchToEnd(target: Brokers, topic: string, partition: number, isolation: Isolation) {
  const values: string[] = [];
  for (let from = 0; ;) {
    const { response, next } = await fetchFrom(target, topic, partition, isolation, from);
    values.push(...response.values);
    if (next === from || next >= response.highWatermark) return values;
    from = next;
  }
}

/** Sends one Fetch from the start of the log, and filters out aborted batches as a consumer would. */
export async function fetchOnce(target: Brokers, topic: string, partition: number, isolation: Isolation) {
  return (await fetchFrom(target, topic, partition, isolation, 0)).response;
}

async function fetchFrom(target: Brokers, topic: string, partition: number, isolation: Isolation, fetchOffset: number) {
  const partitions = [newFetchRequestFetchPartition({ partition, fetchOffset, partitionMaxBytes: 1 << 20 })];
  const topics = [newFetchRequestFetchTopic({ topic, partitions })];
  const limits = { maxWaitMs: 0, minBytes: 0, maxBytes: 1 << 20, isolationLevel: ISOLATION[isolation] };
  const response = await sendRequest(
    await leaderOf(target, topic, partition),
    ApiKey.Fetch,
    11,
    newFetchRequest({ ...limits, topics }),
  );
  const { errorCode, abortedTransactions, lastStableOffset, highWatermark, records } =
    response.responses[0]!.partitions[0]!;
  throwUnlessNone(errorCode, `${topic}-${partition}`);
  const last = splitBatches(records ?? new Uint8Array()).batches.at(-1)?.meta.lastOffset;
  const values = visible(records, abortedTransactions ?? []);
  return {
    response: { abortedTransactions, lastStableOffset, highWatermark, values },
    next: last === undefined ? fetchOffset : last + 1,
  };
}

interface Aborted {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** Drops an aborted producer's batches from the transaction's first offset to its marker. */
function visible(records: Uint8Array | null, aborted: readonly Aborted[]): string[] {
  const waiting = aborted.toSorted((a, b) => a.firstOffset - b.firstOffset);
  const hidden = new Set<number>();
  const values: string[] = [];
  for (const { bytes, meta } of splitBatches(records ?? new Uint8Array()).batches) {
    while (waiting.length > 0 && waiting[0]!.firstOffset <= meta.lastOffset) hidden.add(waiting.shift()!.producerId);
    if (meta.isControl) hidden.delete(meta.producerId);
    else if (!meta.isTransactional || !hidden.has(meta.producerId))
      values.push(...readRecords(bytes).map(({ value }) => Buffer.from(value!).toString()));
  }
  return values;
}

/** Returns the committed offset (-1 if none) or the error name. `isStable` sets RequireStable. */
export async function committedOffset(
  target: Target,
  group: string,
  topic: string,
  partition: number,
  isStable = true,
) {
  const topics = [newOffsetFetchRequestOffsetFetchRequestTopics({ name: topic, partitionIndexes: [partition] })];
  const groups = [newOffsetFetchRequestOffsetFetchRequestGroup({ groupId: group, topics })];
  const coordinator = target.addressOf(await coordinatorOf(() => responsiveAddress(target), group));
  const response = await sendRequest(
    coordinator,
    ApiKey.OffsetFetch,
    8,
    newOffsetFetchRequest({ groups, requireStable: isStable }),
  );
  const found = response.groups[0]!;
  throwUnlessNone(found.errorCode, group);
  const { errorCode, committedOffset } = found.topics[0]!.partitions[0]!;
  return errorCode === 0 ? committedOffset : errorFromCode(errorCode).name;
}

function throwUnlessNone(code: number, what: string): void {
  if (code !== 0) throw new Error(`${what} returned ${errorFromCode(code).name}`);
}
