/** The acknowledged writes, and their comparison with what leaders and coordinators respond. */
import { errorFromCode, invariant } from "@vitrine/core";
import {
  ApiKey,
  type FetchResponse,
  type ListGroupsResponse,
  type ListTransactionsResponse,
  newListGroupsRequest,
  newListTransactionsRequest,
  splitBatches,
} from "@vitrine/protocol";
import { partitionKey } from "../checkers/world.ts";
import { committedOffset, committedOutcome, request } from "../clients/client-requests.ts";
import { fetchCommitted } from "../clients/transaction-requests.ts";
import {
  type BlockingClient,
  type MonthsPorts,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
  WEEK_MS,
} from "./blocking-client.ts";
import { checkView, type KeyedRecord, withoutAborted } from "./reader-view.ts";

/** Compacted. */
export const TABLE = "table";
/** Has the default retention. */
export const EVENTS = "events";
export const TOPICS = [TABLE, EVENTS];

export interface Written extends KeyedRecord {
  readonly topic: string;
  readonly wallMs: number;
}

export function topLevelError(body: unknown): string {
  return errorFromCode((body as { errorCode: number }).errorCode).name;
}

export class Model {
  /** A transaction's records are added when it commits. */
  readonly records: Written[] = [];
  readonly offsets = new Map<string, { readonly offset: number; readonly wallMs: number }>();
  /** When each transactional id last changed. */
  readonly transactionalIds = new Map<string, number>();
  /** Groups that exist until the session of their only member expires. */
  readonly joinedGroups = new Set<string>();
  readonly #ports: MonthsPorts;
  readonly #client: BlockingClient;

  constructor(ports: MonthsPorts, client: BlockingClient) {
    this.#ports = ports;
    this.#client = client;
  }

  /** Fails at once if something is wrong or missing, and waits for what is due to expire. */
  check(): void {
    this.#client.eventually(() => this.#findExpiredGroup());
    this.#client.eventually(() => this.#findExpiredTransactionalId());
    for (const topic of TOPICS) this.#checkRecords(topic);
    for (const [groupId, { offset, wallMs }] of this.offsets) {
      const fetch = committedOffset(groupId, TABLE, true);
      const found = committedOutcome(this.#client.call(OFFSETS_TOPIC, fetch, (body) => committedOutcome(body).error));
      const expected = this.#isExpired(wallMs) ? -1 : offset;
      invariant(found.offset === expected, `S104 group ${groupId} has offset ${found.offset}, not ${expected}`);
      if (expected === -1) this.offsets.delete(groupId);
    }
  }

  /** Describes a transaction whose markers are in flight. Its id's expiry time is not known until it completes. */
  findUnfinishedTransaction(): string | null {
    const found = this.#listTransactions().find(({ transactionState }) => transactionState.startsWith("Prepare"));
    return found ? `liveness: ${found.transactionalId} stays in ${found.transactionState}` : null;
  }

  #isExpired(wallMs = -Infinity): boolean {
    return this.#ports.time.wallMs - wallMs > WEEK_MS;
  }

  #findExpiredGroup(): string | null {
    const list = request(ApiKey.ListGroups, newListGroupsRequest());
    const { groups } = this.#client.call(OFFSETS_TOPIC, list, topLevelError) as ListGroupsResponse;
    const expired = groups.find(
      ({ groupId }) => !this.joinedGroups.has(groupId) && this.#isExpired(this.offsets.get(groupId)?.wallMs),
    );
    return expired ? `S105 group ${expired.groupId} still exists` : null;
  }

  #listTransactions(): ListTransactionsResponse["transactionStates"] {
    const list = request(ApiKey.ListTransactions, newListTransactionsRequest());
    const response = this.#client.call(TRANSACTIONS_TOPIC, list, topLevelError) as ListTransactionsResponse;
    return response.transactionStates;
  }

  #findExpiredTransactionalId(): string | null {
    const listed = new Set(this.#listTransactions().map(({ transactionalId }) => transactionalId));
    for (const [id, wallMs] of this.transactionalIds)
      if (listed.has(id) === this.#isExpired(wallMs))
        return `S105 transactional id ${id} ${listed.has(id) ? "still exists" : "has expired early"}`;
    return null;
  }

  #checkRecords(topic: string): void {
    const records = this.records.filter((record) => record.topic === topic).toSorted((a, b) => a.offset - b.offset);
    const isExpired = ({ wallMs }: Written) => topic === EVENTS && this.#isExpired(wallMs);
    const expiredOffset = records.findLast(isExpired)?.offset ?? -1;
    const seen: KeyedRecord[] = [];
    this.#client.eventually(() =>
      this.#logStartOf(topic) > expiredOffset ? null : `S105 ${topic} still has the expired record at ${expiredOffset}`,
    );
    for (let next = 0, end = Infinity; next < end;) {
      next = Math.max(next, this.#logStartOf(topic));
      const partition = partitionIn(
        this.#client.call(topic, fetchCommitted({ topic, partition: 0 }, next), fetchError),
      );
      // Retention has advanced meanwhile.
      if (partition.errorCode !== 0) continue;
      const { batches } = splitBatches(partition.records ?? new Uint8Array(0));
      seen.push(...withoutAborted(batches, partition.abortedTransactions ?? []));
      end = partition.highWatermark;
      invariant(batches.length > 0 || next >= end, `S103 a consumer of ${topic} stops at ${next} of ${end}`);
      next = (batches.at(-1)?.meta.lastOffset ?? end) + 1;
    }
    checkView(`a consumer of ${topic}`, seen, records, expiredOffset + 1);
  }

  #logStartOf(topic: string): number {
    const { cluster, newest } = this.#ports.world;
    const key = partitionKey(newest!.topicsByName.get(topic)!.id, 0);
    return cluster.node(this.#client.partitionOf(topic)!.leader)?.store?.logs.get(key)?.logStartOffset ?? 0;
  }
}

function partitionIn(body: unknown) {
  return (body as FetchResponse).responses[0]!.partitions[0]!;
}

function fetchError(body: unknown): string {
  const { name } = errorFromCode(partitionIn(body).errorCode);
  return name === "OFFSET_OUT_OF_RANGE" ? "NONE" : name;
}
