/**
 * One share session at one broker (QK4). It has its own connection, because Kafka ends only one session when a
 * connection closes. Requests run one at a time, in the order of their epochs.
 */
import type { NodeId, Uuid } from "@vitrine/core";
import type { CallResult, Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  newShareAcknowledgeRequest,
  newShareFetchRequest,
  type ShareFetchRequest,
  type ShareFetchResponsePartitionData,
} from "@vitrine/protocol/types";
import { errorIn, keyOf, type LeaderError, type SourcePartition } from "../native/leader-call.ts";
import type { PartitionError } from "../native/leases.ts";

const REQUEST_MS = 15_000;
/** Reopening keeps the locks, and ties the session to the current connection, which changes with each SASL session. */
const REOPEN_MS = 1_000;
const RECORD_LIMIT_MODE = 1;
const ACKNOWLEDGE_TYPES = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;
const NOT_SENT: LeaderError = { error: "not-sent", message: null };
const NO_RESULT: LeaderError = { error: "UNKNOWN_SERVER_ERROR", message: "the response has no result" };

export type AcknowledgeType = keyof typeof ACKNOWLEDGE_TYPES;
export type FetchTerms = Pick<ShareFetchRequest, "maxRecords" | "maxBytes" | "minBytes" | "maxWaitMs">;

interface Fetched {
  readonly rows: readonly { readonly at: SourcePartition; readonly data: ShareFetchResponsePartitionData }[];
  readonly errors: readonly PartitionError[];
  /** When the request was sent; no lock started earlier. */
  readonly sentMs: number;
}

interface SessionAcknowledgement {
  readonly at: SourcePartition;
  readonly offset: number;
  readonly type: AcknowledgeType;
  /** Checked before sending, because the broker would apply it to a later delivery of the same offset too. */
  readonly isCurrent: () => boolean;
}

interface Pending extends SessionAcknowledgement {
  readonly resolve: (error: LeaderError | null) => void;
}

export class ShareSession {
  /** The lock duration in the broker's latest response. */
  lockMs = 30_000;
  readonly #engine: Engine;
  readonly #node: NodeId;
  readonly #member: { readonly groupId: string; readonly memberId: string };
  #partitions: readonly SourcePartition[] = [];
  #epoch = 0;
  #openedMs = 0;
  #pending: Pending[] = [];
  #last: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(engine: Engine, node: NodeId, groupId: string, memberId: string) {
    this.#engine = engine;
    this.#node = node;
    this.#member = { groupId, memberId };
  }

  /** Whether these are exactly the partitions of the previous fetch. */
  has(partitions: readonly SourcePartition[]): boolean {
    const own = new Set(this.#partitions.map(partitionKey));
    return own.size === partitions.length && partitions.every((at) => own.has(partitionKey(at)));
  }

  /** `consume` runs before the session's next request. */
  fetch<Result>(
    partitions: readonly SourcePartition[],
    terms: FetchTerms,
    consume: (fetched: Fetched) => Result,
  ): Promise<Result> {
    return this.#enqueue(async () => {
      if (!this.has(partitions)) this.#epoch = 0;
      this.#partitions = partitions;
      const sentMs = performance.now();
      const response = await this.#fetch(terms);
      if ("error" in response)
        return consume({ rows: [], errors: partitions.map((at) => ({ ...response, at })), sentMs });
      const byKey = rowsByKey(response.responses);
      const rows = partitions.flatMap((at) => {
        const data = byKey.get(partitionKey(at));
        return data === undefined ? [] : [{ at, data, error: errorIn(data) }];
      });
      const errors = rows.flatMap(({ at, error }) => (error === null ? [] : [{ ...error, at }]));
      return consume({ rows: rows.filter(({ data }) => data.acquiredRecords.length > 0), errors, sentMs });
    });
  }

  /** Null if it was applied. Concurrent calls share a request. */
  acknowledge(acknowledgement: SessionAcknowledgement): Promise<LeaderError | null> {
    return new Promise((resolve) => this.#submit({ ...acknowledgement, resolve }));
  }

  /** The broker releases the session's records, and drops the group's cached state with its last connection. */
  close(): Promise<void> {
    this.#isClosed = true;
    const disconnect = () => this.#engine.connections?.close(this.#node, this.#member.memberId);
    disconnect();
    // A request that was about to be sent opens the connection again.
    return this.#last.then(disconnect);
  }

  get #mustReopen(): boolean {
    return this.#epoch === 0 || performance.now() - this.#openedMs >= REOPEN_MS;
  }

  get #callOptions() {
    return { to: { node: this.#node }, timeoutMs: REQUEST_MS, connection: this.#member.memberId };
  }

  #enqueue<Result>(request: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(request);
    this.#last = result.catch(() => {});
    return result;
  }

  async #fetch(terms: FetchTerms) {
    if (this.#isClosed) return NOT_SENT;
    if (this.#mustReopen) [this.#epoch, this.#openedMs] = [0, performance.now()];
    const request = newShareFetchRequest({
      ...this.#member,
      ...terms,
      shareSessionEpoch: this.#epoch,
      batchSize: terms.maxRecords,
      shareAcquireMode: RECORD_LIMIT_MODE,
      topics: byTopic(this.#epoch === 0 ? this.#partitions : [], () => ({
        partitionMaxBytes: 0,
        acknowledgementBatches: [],
      })),
    });
    return this.#advance(await this.#engine.call(ApiKey.ShareFetch, request, this.#callOptions));
  }

  #advance<Body extends Parameters<typeof errorIn>[0] & { acquisitionLockTimeoutMs: number }>(
    result: CallResult<Body>,
  ): Body | LeaderError {
    this.#epoch = result.ok && result.body.errorCode === 0 ? this.#epoch + 1 : 0;
    if (!result.ok) return { error: result.reason, message: null };
    if (result.body.acquisitionLockTimeoutMs > 0) this.lockMs = result.body.acquisitionLockTimeoutMs;
    return errorIn(result.body) ?? result.body;
  }

  #submit(pending: Pending): void {
    if (this.#pending.push(pending) === 1) void this.#enqueue(() => this.#flush());
  }

  async #flush(): Promise<void> {
    const opened = this.#mustReopen
      ? await this.#fetch({ maxRecords: 0, maxBytes: 0, minBytes: 0, maxWaitMs: 0 })
      : null;
    const batch = new Map<string, Pending>();
    for (const pending of this.#pending.splice(0)) {
      const key = `${partitionKey(pending.at)}/${pending.offset}`;
      if (opened !== null && "error" in opened) pending.resolve(opened);
      else if (!pending.isCurrent()) pending.resolve(NOT_SENT);
      else if (batch.has(key)) this.#submit(pending);
      else batch.set(key, pending);
    }
    if (batch.size > 0) await this.#send([...batch.values()].toSorted((a, b) => a.offset - b.offset));
  }

  async #send(batch: readonly Pending[]): Promise<void> {
    const byPartition = Map.groupBy(batch, ({ at }) => partitionKey(at));
    const partitions = Array.from(byPartition.values(), (rows) => rows[0]!.at);
    const request = newShareAcknowledgeRequest({
      ...this.#member,
      shareSessionEpoch: this.#epoch,
      isRenewAck: batch.some(({ type }) => type === "renew"),
      topics: byTopic(partitions, (at) => ({ acknowledgementBatches: rangesOf(byPartition.get(partitionKey(at))!) })),
    });
    const isOpen = !this.#isClosed && this.#epoch > 0;
    const response = isOpen
      ? this.#advance(await this.#engine.call(ApiKey.ShareAcknowledge, request, this.#callOptions))
      : NOT_SENT;
    const results = rowsByKey("error" in response ? [] : response.responses);
    for (const [key, rows] of byPartition) {
      const error = "error" in response ? response : results.has(key) ? errorIn(results.get(key)!) : NO_RESULT;
      // One lost lock fails all acknowledgements of its partition, so the halves are tried separately (QK7).
      if (error !== null && isLockError(error) && rows.length > 1) {
        await this.#send(rows.slice(0, rows.length >> 1));
        await this.#send(rows.slice(rows.length >> 1));
      } else for (const { resolve } of rows) resolve(error);
    }
  }
}

/** The member does not hold an acknowledged offset. */
export function isLockError({ error }: LeaderError): boolean {
  return error === "INVALID_RECORD_STATE" || error === "INVALID_REQUEST";
}

function partitionKey({ topicId, partition }: SourcePartition): string {
  return keyOf(topicId, partition);
}

function byTopic<Fields>(partitions: readonly SourcePartition[], fieldsOf: (at: SourcePartition) => Fields) {
  return Array.from(
    Map.groupBy(partitions, ({ topicId }) => topicId),
    ([topicId, rows]) => ({
      topicId,
      partitions: rows.map((at) => ({ partitionIndex: at.partition, ...fieldsOf(at) })),
    }),
  );
}

function rowsByKey<Row extends { partitionIndex: number }>(
  topics: readonly { topicId: Uuid; partitions: readonly Row[] }[],
): Map<string, Row> {
  return new Map(
    topics.flatMap(({ topicId, partitions }) => partitions.map((row) => [keyOf(topicId, row.partitionIndex), row])),
  );
}

/** `rows` are ascending. */
function rangesOf(rows: readonly Pending[]) {
  const ranges: { firstOffset: number; lastOffset: number; acknowledgeTypes: [number] }[] = [];
  for (const { offset, type } of rows) {
    const last = ranges.at(-1);
    if (last?.lastOffset === offset - 1 && last.acknowledgeTypes[0] === ACKNOWLEDGE_TYPES[type])
      last.lastOffset = offset;
    else ranges.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [ACKNOWLEDGE_TYPES[type]] });
  }
  return ranges;
}
