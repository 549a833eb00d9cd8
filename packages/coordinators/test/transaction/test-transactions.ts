/**
 * A test coordinator with a log. After every step, a second coordinator replays the log and must reach the same state.
 */
import { errorFromCode, invariant, Offset, type ErrorName } from "@vitrine/core";
import { decodeTransactionRecord, encodeTransactionRecord } from "@vitrine/protocol";
import {
  newAddOffsetsToTxnRequest,
  newAddPartitionsToTxnRequestAddPartitionsToTxnTransaction as newTransaction,
  newEndTxnRequest,
  newInitProducerIdRequest,
  newListTransactionsRequest,
  type EndTxnResponse,
  type InitProducerIdRequest,
  type InitProducerIdResponse,
  type ListTransactionsRequest,
  type TransactionRecord,
} from "@vitrine/protocol/types";
import type {
  CommandResponse,
  DecisionContext,
  Command,
  CommandType,
  Decision,
  ReplyOf,
  Token,
  TransactionEffect,
  TransactionEvent,
} from "../../src/transaction/coordinator-types.ts";
import { TransactionCoordinator } from "../../src/transaction/coordinator.ts";
import { DEFAULT_TRANSACTION_SETTINGS, type TransactionCoordinatorSettings } from "../../src/transaction/settings.ts";

export const WALL_MS = 1_700_000_000_000;
export const errorOf = ({ errorCode }: { readonly errorCode: number }): ErrorName => errorFromCode(errorCode).name;

export interface Producer {
  readonly id: number;
  readonly epoch: number;
}
export type Delivery = Extract<TransactionEffect, { type: "writeMarkers" }>;

export class TestTransactions {
  readonly settings: TransactionCoordinatorSettings;
  readonly transactionalId = "pay";
  readonly log: TransactionRecord[] = [];
  readonly responses: CommandResponse[] = [];
  readonly events: TransactionEvent[] = [];
  /** Markers to be written. */
  deliveries: Delivery[] = [];
  /** The pending requests for producer ids. */
  wanted: Token[] = [];
  coordinator: TransactionCoordinator;
  nowMs = 0;
  leaderEpoch = 3;
  /** The finalized level of the feature. */
  transactionVersion = 2;
  writeError: ErrorName | null = null;
  /** Whether the high watermark follows the log at once. */
  commitsAtOnce = true;
  /** Whether the controller gives producer ids at once. */
  givesIds = true;
  highWatermark = 0;
  nextProducerId = 1_000;
  #lastToken = 0;
  /** The tokens of pending requests. */
  readonly open = new Set<Token>();

  constructor(settings: Partial<TransactionCoordinatorSettings> = {}) {
    this.settings = { ...DEFAULT_TRANSACTION_SETTINGS, ...settings };
    this.coordinator = this.#newCoordinator();
    this.#take(this.coordinator.start(this.#context()));
  }

  /** Lets time pass, deadline by deadline. */
  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    for (
      let next = this.coordinator.nextDeadlineMs();
      next !== null && next <= endMs;
      next = this.coordinator.nextDeadlineMs()
    ) {
      this.nowMs = Math.max(this.nowMs, next);
      this.#take(this.coordinator.tick(this.#context()));
    }
    this.nowMs = endMs;
  }

  /** The high watermark reaches the end of the log. */
  commitAll(): void {
    while (this.highWatermark < this.log.length) {
      this.highWatermark = this.log.length;
      this.#take(this.coordinator.advance(Offset(this.highWatermark), this.#context()), false);
    }
  }

  /** Replaces the coordinator with one that replays the committed records. */
  failOver(): void {
    const stopped = this.coordinator.stop("NOT_COORDINATOR", this.#context());
    this.log.length = this.highWatermark;
    this.deliveries = [];
    this.wanted = [];
    this.leaderEpoch += 1;
    this.coordinator = this.#newCoordinator();
    for (const record of this.log) this.coordinator.replay(record);
    this.#take(stopped);
    this.#take(this.coordinator.start(this.#context()));
  }

  giveIds(producerId: number | null = null): void {
    for (const token of this.wanted.splice(0))
      this.#take(this.coordinator.provideProducerId(token, producerId ?? this.nextProducerId++, this.#context()));
  }

  failIdRequests(): void {
    for (const token of this.wanted.splice(0))
      this.#take(this.coordinator.provideProducerId(token, null, this.#context()));
  }

  /** Summarizes any response: its error, or the producer as `id@epoch`. */
  replyTo(token: Token): string | null {
    const reply = this.responseTo<InitProducerIdResponse | EndTxnResponse | ReplyOf<"addPartitions">>(token);
    if (!reply) return null;
    if ("topicResults" in reply) return this.added(token);
    return reply.errorCode === 0 ? `${reply.producerId}@${reply.producerEpoch}` : errorOf(reply);
  }

  send<T extends CommandType>(command: Omit<Extract<Command, { type: T }>, "token"> & { readonly type: T }): Token {
    const token = ++this.#lastToken;
    this.open.add(token);
    this.#take(this.coordinator.decide({ ...command, token } as never, this.#context()));
    return token;
  }

  /** The response, or null while the request is pending. */
  responseTo<Body>(token: Token): Body | null {
    const found = this.responses.filter((response) => response.token === token);
    invariant(found.length <= 1, `request ${token} was answered ${found.length} times`);
    return (found[0]?.body as Body | undefined) ?? null;
  }

  call<T extends CommandType>(
    command: Omit<Extract<Command, { type: T }>, "token"> & { readonly type: T },
  ): ReplyOf<T> {
    const reply = this.responseTo<ReplyOf<T>>(this.send<T>(command));
    invariant(reply, `${command.type} is parked`);
    return reply;
  }

  sendInit(fields: Partial<InitProducerIdRequest> = {}, apiVersion = 5): Token {
    const request = newInitProducerIdRequest({
      transactionalId: this.transactionalId,
      transactionTimeoutMs: 60_000,
      ...fields,
    });
    return this.send<"initProducerId">({ type: "initProducerId", request, apiVersion });
  }

  /** The error, or the producer as `id@epoch`. */
  init(fields: Partial<InitProducerIdRequest> = {}, apiVersion = 5): string {
    const reply = this.replyTo(this.sendInit(fields, apiVersion));
    invariant(reply, "the request is parked");
    return reply;
  }

  /** Initializes a producer. */
  begin(fields: Partial<InitProducerIdRequest> = {}): Producer {
    return producerOf(this.init(fields));
  }

  sendAdd(by: Producer, topics: Record<string, readonly number[]>, apiVersion = 3, verifyOnly = false): Token {
    const transaction = newTransaction({
      transactionalId: this.transactionalId,
      producerId: by.id,
      producerEpoch: by.epoch,
      verifyOnly,
      topics: Object.entries(topics).map(([name, partitions]) => ({ name, partitions })),
    });
    return this.send<"addPartitions">({ type: "addPartitions", transaction, apiVersion });
  }

  /** Errors of the partitions, each error once. */
  added(token: Token): string | null {
    const reply = this.responseTo<ReplyOf<"addPartitions">>(token);
    if (!reply) return null;
    const errors = reply.topicResults.flatMap(({ resultsByPartition }) =>
      resultsByPartition.map(({ partitionErrorCode }) => errorFromCode(partitionErrorCode).name),
    );
    return [...new Set(errors)].join(" ");
  }

  add(by: Producer, topics: Record<string, readonly number[]> = { t: [0] }, apiVersion = 3): string {
    return this.added(this.sendAdd(by, topics, apiVersion))!;
  }

  verify(by: Producer, topics: Record<string, readonly number[]> = { t: [0] }): string {
    return this.added(this.sendAdd(by, topics, 5, true))!;
  }

  addOffsets(by: Producer, partition: number, apiVersion = 4): ErrorName {
    const request = newAddOffsetsToTxnRequest({
      transactionalId: this.transactionalId,
      producerId: by.id,
      producerEpoch: by.epoch,
      groupId: "g",
    });
    const at = { topic: "__consumer_offsets", partition };
    return errorOf(this.call<"addOffsets">({ type: "addOffsets", request, apiVersion, partition: at }));
  }

  sendEnd(by: Producer, committed: boolean, apiVersion = 5): Token {
    const request = newEndTxnRequest({
      transactionalId: this.transactionalId,
      producerId: by.id,
      producerEpoch: by.epoch,
      committed,
    });
    return this.send<"endTxn">({ type: "endTxn", request, apiVersion });
  }

  /** The error, or the producer's next `id@epoch`. */
  end(by: Producer, committed: boolean, apiVersion = 5): string {
    const reply = this.replyTo(this.sendEnd(by, committed, apiVersion));
    invariant(reply, "the request is parked");
    return reply;
  }

  list(fields: Partial<ListTransactionsRequest> = {}, matchesPattern: ((id: string) => boolean) | null = null) {
    const request = newListTransactionsRequest(fields);
    return this.call<"listTransactions">({ type: "listTransactions", request, matchesPattern });
  }

  /** Reports the markers of a delivery as written, for all or some of its partitions. */
  written(delivery: Delivery, partitions = delivery.partitions): void {
    const { deliveryId, transactionalId, producerId, producerEpoch } = delivery;
    this.send<"markersWritten">({
      type: "markersWritten",
      deliveryId,
      transactionalId,
      producerId,
      producerEpoch,
      partitions,
    });
  }

  writeAll(): void {
    for (const delivery of this.deliveries.splice(0)) this.written(delivery);
  }

  /** Producer 1000 has the transactional id, with this epoch. */
  static atEpoch(epoch: number): TestTransactions {
    const t = new TestTransactions();
    t.begin();
    const [first] = t.log;
    t.log.push({ ...first!, value: { ...first!.value!, producerEpoch: epoch } });
    t.highWatermark = t.log.length;
    t.failOver();
    return t;
  }

  /** State, producer and partitions in one line: `Ongoing 1000@0 t-0 t-1`. */
  get line(): string {
    const known = this.coordinator.describe(this.transactionalId);
    if (!known) return "none";
    const partitions = known.partitions.map(({ topic, partition }) => `${topic}-${partition}`);
    return [known.state, `${known.producerId}@${known.producerEpoch}`, ...partitions].join(" ");
  }

  #newCoordinator(): TransactionCoordinator {
    return new TransactionCoordinator({
      settings: this.settings,
      transactionVersion: () => this.transactionVersion,
    });
  }

  #context(): DecisionContext {
    return {
      nowMs: this.nowMs,
      wallMs: WALL_MS + this.nowMs,
      nextOffset: Offset(this.log.length),
      writeError: this.writeError,
      leaderEpoch: this.leaderEpoch,
    };
  }

  #take({ records, responses, events, effects }: Decision, mayCommit = true): void {
    invariant(this.writeError === null || records.length === 0, "an unwritable partition was written to");
    this.log.push(...records.map(written));
    this.events.push(...events);
    for (const response of responses) {
      invariant(this.open.delete(response.token), `request ${response.token} was answered twice, or never asked`);
      this.responses.push(response);
    }
    for (const effect of effects)
      if (effect.type === "writeMarkers") this.deliveries.push(effect);
      else this.wanted.push(effect.token);
    if (mayCommit && this.commitsAtOnce) this.commitAll();
    invariant(
      sameRecords(this.coordinator.records(), this.#replayed()),
      "the replayed state differs from the live state",
    );
    if (this.givesIds && this.wanted.length > 0) this.giveIds();
  }

  *#replayed(): Iterable<TransactionRecord> {
    const follower = this.#newCoordinator();
    for (const record of this.log) follower.replay(record);
    yield* follower.records();
  }
}

export function producerOf(text: string): Producer {
  const [id, epoch] = text.split("@").map(Number);
  invariant(id !== undefined && epoch !== undefined, `no producer but ${text}`);
  return { id, epoch };
}

/** The record after encoding and decoding. */
function written(record: TransactionRecord): TransactionRecord {
  const { key, value } = encodeTransactionRecord(record);
  const read = decodeTransactionRecord(key, value);
  invariant(read, "a written record can be decoded");
  return read;
}

function sameRecords(a: Iterable<TransactionRecord>, b: Iterable<TransactionRecord>): boolean {
  const sorted = (records: Iterable<TransactionRecord>) =>
    [...records]
      .map((record) => JSON.stringify(written(record)))
      .toSorted()
      .join("\n");
  return sorted(a) === sorted(b);
}
