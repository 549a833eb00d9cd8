/**
 * Finds out which expired tombstones still hide a value in another partition of their topic (PG6).
 *
 * A key's state is its newest record in the whole topic. Suppose that "ada" was written to partition 1, the topic then
 * got more partitions, and her tombstone went to partition 4. Compaction never removes the value, because no later
 * record in its partition replaces it. If it purged the tombstone, she would have that value again.
 */
import { errorCode, isInternalTopic } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import {
  ApiKey,
  LATEST_KEYS_MAX,
  latestQueryTags,
  latestResultOf,
  type ListOffsetsResponse,
  type ListOffsetsResponseListOffsetsPartitionResponse,
  newListOffsetsRequest,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { ExpiredTombstone } from "@vitrine/storage/log";
import type { BrokerCalls } from "../requests/broker-calls.ts";

const LATEST_TIMESTAMP = -1;
const QUERY_BYTES_MAX = 1 << 20;
/** A leader waits 250 ms for its table of keys before it asks for another attempt (CW9), so this is 30 s. */
const ATTEMPTS_MAX = 120;

type OnResult = (purgeableOffsets: readonly number[] | null) => void;

export class HiddenValues {
  readonly #calls: BrokerCalls;
  readonly #image: () => MetadataImage;

  constructor(calls: BrokerCalls, image: () => MetadataImage) {
    this.#calls = calls;
    this.#image = image;
  }

  /** The coordinators choose the partition of each key in their topics, and never change it. */
  mayExistIn({ topicId, topicName }: Partition): boolean {
    return !isInternalTopic(topicName) && this.#image().topicsById.get(topicId)?.partitions.size !== 1;
  }

  /** Calls `onResult` once, with the tombstones whose keys have no value elsewhere; null if that is unknown. */
  check(partition: Partition, tombstones: readonly ExpiredTombstone[], onResult: OnResult): void {
    const partitionCount = this.#image().topicsById.get(partition.topicId)?.partitions.size;
    if (partitionCount === undefined) return onResult(null);
    const others = Array.from({ length: partitionCount }, (_, index) => index).filter((at) => at !== partition.index);
    const groups = groupsOf(tombstones);
    const hiding = new Set<ExpiredTombstone>();
    // One query at a time, because each costs its leader a turn.
    const queries = groups.flatMap((group) => others.map((index) => ({ group, index })));
    const run = (at: number, attempt: number): void => {
      if (at === queries.length) return onResult(tombstones.flatMap((one) => (hiding.has(one) ? [] : one.offset)));
      const { group, index } = queries[at]!;
      this.#query(partition, { index, partitionCount }, group, (row) => {
        if (row?.errorCode === errorCode("OFFSET_NOT_AVAILABLE") && attempt < ATTEMPTS_MAX) return run(at, attempt + 1);
        const result = row && latestResultOf(row);
        if (!result || !("states" in result) || result.partitionCount > partitionCount) return onResult(null);
        for (const [position, state] of result.states.entries())
          if (state === "transaction" || state?.isTombstone === false) hiding.add(group[position]!);
        run(at + 1, 1);
      });
    };
    run(0, 1);
  }

  #query(
    { topicId, topicName: name }: Partition,
    { index, partitionCount }: { readonly index: number; readonly partitionCount: number },
    group: readonly ExpiredTombstone[],
    onRow: (row: ListOffsetsResponseListOffsetsPartitionResponse | undefined) => void,
  ): void {
    const leader = this.#image().topicsById.get(topicId)?.partitions.get(index)?.leader ?? -1;
    if (leader < 0) return onRow(undefined);
    const unknownTags = latestQueryTags({ topicId, partitionCount, keys: group.map(({ key }) => key) });
    const partitions = [{ partitionIndex: index, currentLeaderEpoch: -1, timestamp: LATEST_TIMESTAMP, unknownTags }];
    const body = newListOffsetsRequest({ replicaId: -1, topics: [{ name, partitions }] });
    this.#calls.call<ListOffsetsResponse>(leader, "repair", { apiKey: ApiKey.ListOffsets, body }, (response) =>
      onRow(response?.topics[0]?.partitions[0]),
    );
  }
}

function groupsOf(tombstones: readonly ExpiredTombstone[]): ExpiredTombstone[][] {
  const groups: ExpiredTombstone[][] = [];
  let sizeBytes = Infinity;
  for (const tombstone of tombstones) {
    if (sizeBytes >= QUERY_BYTES_MAX || groups.at(-1)!.length === LATEST_KEYS_MAX) {
      groups.push([]);
      sizeBytes = 0;
    }
    groups.at(-1)!.push(tombstone);
    sizeBytes += tombstone.key.length;
  }
  return groups;
}
