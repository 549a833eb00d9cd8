/**
 * Before a producer's first transactional batch is appended to a partition, this gate has the transaction coordinator
 * verify that the partition is in the transaction (KIP-890 part 1), or add it (part 2, for transactions v2 clients).
 * This prevents writes that no marker would ever end.
 *
 * That producer's later batches queue behind the check; other producers do not wait. The result is valid for the leader
 * epoch in which it was requested, and until the producer's next marker (KAFKA-14884).
 */
import { errorFromCode, type ErrorName, type NodeId } from "@vitrine/core";
import {
  ApiKey,
  newAddPartitionsToTxnRequest,
  type AddPartitionsToTxnRequestAddPartitionsToTxnTransaction as AskedTransaction,
  type AddPartitionsToTxnResponse,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { TransactionMarker } from "../coordinators/coordinator-machine.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { FirstSequences, producerKey, type ProducerAt } from "./first-sequences.ts";

export interface TransactionWriter {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

type EndOfTransaction = Pick<TransactionMarker, "producerId" | "producerEpoch" | "transactionVersion">;

/** `error` is null if the partition is in the transaction. */
type Answered = (error: ErrorName | null) => void;

interface Entrance {
  readonly writer: TransactionWriter;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** "verify": the client is responsible for adding the partition. */
  readonly mode: "verify" | "add";
  /** The callbacks that wait for the result, in order; null once the verification has succeeded. */
  waiting: Answered[] | null;
  /** A marker has since been written, so the result refers to a transaction that has ended. */
  isOver: boolean;
  /** The deadline for retries after CONCURRENT_TRANSACTIONS. */
  readonly giveUpAtMs: number;
  pauseMs: number;
}

/** The initial backoff after CONCURRENT_TRANSACTIONS. Completing a transaction takes a few milliseconds. */
const FIRST_PAUSE_MS = 2;

export class TransactionGate implements BrokerPart {
  readonly firstSequences = new FirstSequences();
  readonly #runtime: Runtime;
  readonly #calls: BrokerCalls;
  readonly #coordinatorOf: (transactionalId: string) => NodeId | null;
  /**
   * Keyed by partition, producer id and epoch, because a fenced producer may still send. Bounded by the waiting batches
   * (B67) and the verified transactions that have not written yet.
   */
  readonly #entrances = new Map<string, Entrance>();
  /** The verifications to send in the next turn, by coordinator. */
  readonly #queues = new Map<NodeId, Entrance[]>();
  readonly #pausing = new Map<Entrance, number>();
  #isFlushing = false;

  constructor(runtime: Runtime, calls: BrokerCalls, coordinatorOf: (transactionalId: string) => NodeId | null) {
    this.#runtime = runtime;
    this.#calls = calls;
    this.#coordinatorOf = coordinatorOf;
  }

  /**
   * Verifies that the partition is in the transaction, or adds it. The callback is called once, in this turn or a later
   * one, and in call order for each producer and partition.
   */
  enter(partition: Partition, writer: TransactionWriter, mode: "verify" | "add", onAnswered: Answered): void {
    const key = producerKey(partition, writer);
    const known = this.#entrances.get(key);
    const isKnown = known?.leaderEpoch === partition.leaderEpoch && !known.isOver;
    if (isKnown && known.waiting) {
      known.waiting.push(onAnswered);
      return;
    }
    if (isKnown || isOpen(partition, writer)) {
      onAnswered(null);
      return;
    }
    const { nowMs, settings } = this.#runtime;
    const entrance: Entrance = {
      writer,
      partition,
      leaderEpoch: partition.leaderEpoch,
      mode,
      waiting: [onAnswered],
      isOver: false,
      giveUpAtMs: nowMs + settings.addPartitionsRetryMaxMs,
      pauseMs: FIRST_PAUSE_MS,
    };
    this.#entrances.set(key, entrance);
    this.#ask(entrance);
  }

  /** Whether a transactional batch may be appended now. */
  admits(partition: Partition, producer: ProducerAt): boolean {
    if (isOpen(partition, producer)) return true;
    const entrance = this.#entrances.get(producerKey(partition, producer));
    return entrance?.waiting === null && !entrance.isOver && entrance.leaderEpoch === partition.leaderEpoch;
  }

  /** Called after a transactional append. From then on, the log's producer state tracks the transaction. */
  begun(partition: Partition, producer: ProducerAt): void {
    const key = producerKey(partition, producer);
    this.firstSequences.forget(key);
    if (this.#entrances.get(key)?.waiting === null) this.#entrances.delete(key);
  }

  /**
   * Called after a marker is appended. A marker has its transaction's epoch, or the next one if the producer was
   * fenced. In transactions v2 it always has the next one, which the next transaction uses and may already be
   * verifying.
   */
  ended(partition: Partition, { producerId, producerEpoch, transactionVersion }: EndOfTransaction): void {
    this.#end(producerKey(partition, { producerId, producerEpoch: producerEpoch - 1 }));
    if (transactionVersion < 2) this.#end(producerKey(partition, { producerId, producerEpoch }));
  }

  #end(key: string): void {
    this.firstSequences.forget(key);
    const entrance = this.#entrances.get(key);
    if (!entrance) return;
    entrance.isOver = true;
    if (entrance.waiting === null) this.#entrances.delete(key);
  }

  tick(): void {
    const { nowMs } = this.#runtime;
    for (const [entrance, atMs] of this.#pausing)
      if (atMs <= nowMs) {
        this.#pausing.delete(entrance);
        this.#ask(entrance);
      }
  }

  nextDeadlineMs(): number {
    let earliestMs = Infinity;
    for (const atMs of this.#pausing.values()) earliestMs = Math.min(earliestMs, atMs);
    return earliestMs;
  }

  /** Drops the results of earlier leader epochs. */
  applyDelta(): void {
    this.firstSequences.applyDelta();
    for (const [key, { partition, leaderEpoch, waiting }] of this.#entrances)
      if (waiting === null && partition.leaderEpoch !== leaderEpoch) this.#entrances.delete(key);
  }

  #ask(entrance: Entrance): void {
    const coordinator = this.#coordinatorOf(entrance.writer.transactionalId);
    if (coordinator === null) {
      this.#runtime.enqueue(() => this.#settle(entrance, "COORDINATOR_NOT_AVAILABLE"));
      return;
    }
    const queue = this.#queues.get(coordinator);
    if (queue) queue.push(entrance);
    else this.#queues.set(coordinator, [entrance]);
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#runtime.enqueue(() => {
      this.#isFlushing = false;
      for (const [to, entrances] of this.#queues) this.#send(to, entrances);
      this.#queues.clear();
    });
  }

  /**
   * Results are keyed by transactional id, so entries with the same id but another mode or epoch need another request.
   */
  #send(to: NodeId, entrances: readonly Entrance[]): void {
    const rest: Entrance[] = [];
    const asked = new Map<string, Entrance[]>();
    for (const entrance of entrances) {
      const { transactionalId, producerEpoch } = entrance.writer;
      const group = asked.get(transactionalId);
      if (!group) asked.set(transactionalId, [entrance]);
      else if (group[0]!.mode === entrance.mode && group[0]!.writer.producerEpoch === producerEpoch)
        group.push(entrance);
      else rest.push(entrance);
    }
    const body = newAddPartitionsToTxnRequest({ transactions: Array.from(asked.values(), transactionOf) });
    const ask = { apiKey: ApiKey.AddPartitionsToTxn, body };
    this.#calls.call<AddPartitionsToTxnResponse>(to, "transactions", ask, (response) => this.#take(asked, response));
    if (rest.length > 0) this.#send(to, rest);
  }

  #take(asked: ReadonlyMap<string, readonly Entrance[]>, response: AddPartitionsToTxnResponse | null): void {
    const codes = new Map<string, number>();
    for (const { transactionalId, topicResults } of response?.resultsByTransaction ?? [])
      for (const { name, resultsByPartition } of topicResults)
        for (const { partitionIndex, partitionErrorCode } of resultsByPartition)
          codes.set(`${name} ${partitionIndex} ${transactionalId}`, partitionErrorCode);
    const overall = response && response.errorCode !== 0 ? errorFromCode(response.errorCode).name : "NETWORK_EXCEPTION";
    for (const [transactionalId, entrances] of asked)
      for (const entrance of entrances) {
        const { topicName, index } = entrance.partition;
        const code = codes.get(`${topicName} ${index} ${transactionalId}`);
        this.#onAnswer(entrance, code === undefined ? overall : errorFromCode(code).name);
      }
  }

  #onAnswer(entrance: Entrance, error: ErrorName): void {
    const { nowMs } = this.#runtime;
    const mayRepeat = entrance.mode === "add" && !entrance.isOver && nowMs < entrance.giveUpAtMs;
    if (error !== "CONCURRENT_TRANSACTIONS" || !mayRepeat) return this.#settle(entrance, error);
    this.#pausing.set(entrance, nowMs + entrance.pauseMs);
    entrance.pauseMs = Math.min(2 * entrance.pauseMs, this.#runtime.settings.addPartitionsRetryMs);
  }

  #settle(entrance: Entrance, answer: ErrorName): void {
    const { partition, writer } = entrance;
    const error = answer === "NONE" ? whyOfPast(entrance) : answer;
    const waiting = entrance.waiting ?? [];
    entrance.waiting = null;
    const key = producerKey(partition, writer);
    if (error !== "NONE" && this.#entrances.get(key) === entrance) this.#entrances.delete(key);
    for (const onAnswered of waiting) onAnswered(error === "NONE" ? null : error);
  }
}

/** Returns an error if a successful verification is no longer valid, otherwise NONE. */
function whyOfPast({ partition, leaderEpoch, isOver }: Entrance): ErrorName {
  // The verified transaction has ended.
  if (isOver) return "INVALID_TXN_STATE";
  // After a leader change the transaction is still valid, so the client gets a retriable error.
  return partition.isLeader && partition.leaderEpoch === leaderEpoch ? "NONE" : "NOT_LEADER_OR_FOLLOWER";
}

/** Whether the producer has a transaction open in the partition's log. */
function isOpen({ log }: Partition, { producerId, producerEpoch }: ProducerAt): boolean {
  const entry = log.producers.get(producerId);
  return entry !== null && entry.transactionFirstOffset !== null && entry.producerEpoch === producerEpoch;
}

function transactionOf(entrances: readonly Entrance[]): AskedTransaction {
  const { writer, mode } = entrances[0]!;
  const topics = new Map<string, number[]>();
  for (const { partition } of entrances) {
    const indexes = topics.get(partition.topicName);
    if (indexes) indexes.push(partition.index);
    else topics.set(partition.topicName, [partition.index]);
  }
  return {
    ...writer,
    verifyOnly: mode === "verify",
    topics: Array.from(topics, ([name, partitions]) => ({ name, partitions })),
  };
}
