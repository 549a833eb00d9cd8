/**
 * A simulated transactional producer. Its sequential transactions write to one or two partitions and sometimes commit a
 * group offset.
 */
import { invariant, type ErrorName } from "@vitrine/core";
import type { ApiRequest } from "@vitrine/broker";
import {
  commitOutcome,
  committedOffset,
  committedOutcome,
  coordinatorOutcome,
  findCoordinator,
  produceOutcome,
} from "./client-requests.ts";
import type { CallPorts } from "./client-calls.ts";
import {
  addOffsets,
  addOutcome,
  addPartition,
  commitInTransaction,
  endTransaction,
  findTransactionCoordinator,
  producerOutcome,
  initProducer,
  produceInTransaction,
  type Flow,
  type Identity,
} from "./transaction-requests.ts";

export interface TransactionalProducerPorts extends CallPorts {
  readonly replicationFactor: number;
  /** The leader according to some broker's possibly stale metadata. */
  leaderOf(topic: string, partition: number): number;
  isActive(): boolean;
  fail(error: unknown): void;
}

/** An attempted transaction and its outcome, as far as the producer knows it. */
export interface Transaction {
  readonly number: number;
  readonly values: ReadonlyMap<number, readonly string[]>;
  readonly hasOffset: boolean;
  outcome: "committed" | "aborted" | "unknown";
}

export const TOPIC = "x";
export const PARTITIONS = [0, 1];
/** The prefix of values that a fenced producer writes. */
export const REPLACED = "replaced";
export const REQUEST_TIMEOUT_MS = 1_200;
/** Short, so that abandoned transactions are aborted within a run. */
const TRANSACTION_TIMEOUT_MS = 1_500;

/** Errors after which the request is safe to retry. */
export const RETRIABLE: ReadonlySet<string> = new Set<ErrorName | "timeout" | "disconnected" | "refused">([
  "timeout",
  "disconnected",
  "refused",
  "CONCURRENT_TRANSACTIONS",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "NOT_LEADER_OR_FOLLOWER",
  "NOT_ENOUGH_REPLICAS",
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "REQUEST_TIMED_OUT",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "KAFKA_STORAGE_ERROR",
]);

export class TransactionalProducer {
  readonly id: string;
  readonly transactions: Transaction[] = [];
  isBusy = false;
  readonly #ports: TransactionalProducerPorts;
  readonly #flow: Flow;
  readonly #groupId: string;
  #identity: Identity | null = null;
  #coordinator = -1;
  /** The next sequence number of each partition in the current epoch. */
  #sequences = new Map<number, number>();

  constructor(ports: TransactionalProducerPorts, id: string, flow: Flow) {
    this.#ports = ports;
    this.id = id;
    this.#flow = flow;
    this.#groupId = `group-${id}`;
  }

  next(): void {
    const { time, rng } = this.#ports;
    this.isBusy = false;
    time.after(rng.between(2, 60), () => {
      if (!this.#ports.isActive()) return;
      this.isBusy = true;
      // Occasionally reinitialize, to simulate another instance taking over the transactional id.
      if (this.#identity === null || rng.percent(10)) this.#init();
      else this.#transact(this.#identity);
    });
  }

  /** S50, S52: compares each transaction's visible records and offset with its reported outcome. */
  check(values: ReadonlyMap<number, readonly string[]>, offset: number): void {
    let last = -1;
    for (const { number, values: written, hasOffset, outcome } of this.transactions) {
      const found = Array.from(written, ([partition, of]) => {
        const all = values.get(partition)!;
        const at = all.indexOf(of[0]!);
        const isComplete = at >= 0 && of.every((value, index) => all[at + index] === value);
        invariant(
          isComplete || !of.some((value) => all.includes(value)),
          `S50 only part of ${this.id}-${number} is in ${TOPIC}-${partition}`,
        );
        return isComplete;
      });
      const isVisible = found.every(Boolean);
      invariant(isVisible || !found.some(Boolean), `S50 ${this.id}-${number} is in one partition and not in the other`);
      invariant(outcome !== "committed" || isVisible, `S50 ${this.id}-${number} was committed but is missing`);
      invariant(outcome !== "aborted" || !isVisible, `S50 ${this.id}-${number} was aborted but is visible`);
      if (isVisible && hasOffset) last = number;
    }
    invariant(
      offset === last,
      `S52 ${this.#groupId} has committed ${offset}; the last transaction with an offset is ${last}`,
    );
  }

  /** Fetches the group's committed offset, once it is stable. */
  offset(onOffset: (offset: number) => void): void {
    const { cluster, time, rng } = this.#ports;
    const retry = () => void time.after(30, () => this.offset(onOffset));
    cluster.call(rng.pick(cluster.brokers).id, findCoordinator(this.#groupId), REQUEST_TIMEOUT_MS, (found) => {
      const coordinator = found.ok ? coordinatorOutcome(found.body) : -1;
      if (coordinator < 0) return retry();
      cluster.call(coordinator, committedOffset(this.#groupId, TOPIC, true), REQUEST_TIMEOUT_MS, (result) => {
        const { error, offset } = result.ok ? committedOutcome(result.body) : { error: "timeout", offset: -1 };
        if (error === "NONE") onOffset(offset);
        else retry();
      });
    });
  }

  #init(): void {
    const replaced = this.#identity;
    this.#identity = null;
    this.#sendWithRetry(initProducer(this.id, TRANSACTION_TIMEOUT_MS), producerError, (error, body) => {
      if (error === "NONE") {
        if (replaced) this.#writeAs(replaced);
        this.#become(producerOutcome(body));
      }
      this.next();
    });
  }

  /** Writes as a zombie producer that does not know it was fenced (S54). */
  #writeAs(replaced: Identity): void {
    const { cluster, time } = this.#ports;
    const partition = this.#ports.rng.pick(PARTITIONS);
    const batch = {
      values: [`${REPLACED} ${this.id}`],
      sequence: this.#sequences.get(partition) ?? 0,
      timestampMs: time.wallMs,
    };
    const to = this.#ports.leaderOf(TOPIC, partition);
    const request = produceInTransaction(replaced, this.#flow, { topic: TOPIC, partition }, batch);
    if (to >= 0) cluster.call(to, request, REQUEST_TIMEOUT_MS, () => {});
  }

  #become({ producerId, producerEpoch }: { readonly producerId: number; readonly producerEpoch: number }): void {
    this.#identity = { transactionalId: this.id, producerId, producerEpoch };
    this.#sequences = new Map();
  }

  #transact(identity: Identity): void {
    const { rng } = this.#ports;
    const number = this.transactions.length;
    // Occasionally abort an empty transaction, as KIP-890 allows.
    if (this.#flow === "new" && rng.percent(10)) return this.#abortEmpty(identity);
    const partitions = rng.percent(60) ? PARTITIONS : [rng.pick(PARTITIONS)];
    const values = new Map(
      partitions.map((partition) => [
        partition,
        Array.from({ length: 1 + rng.below(3) }, (_, at) => `${this.id}-${number}-${partition}-${at}`),
      ]),
    );
    const hasOffset = rng.percent(40);
    const transaction: Transaction = { number, values, hasOffset, outcome: "aborted" };
    this.transactions.push(transaction);
    const steps = [
      ...partitions.flatMap((partition) => this.#steps(identity, partition, values.get(partition)!)),
      ...(hasOffset ? this.#offsetSteps(identity, number) : []),
    ];
    const go = () => {
      const step = steps.shift();
      if (!step) return this.#end(identity, transaction, rng.percent(75));
      step((error) => {
        // After an error, reinitializing aborts the open transaction.
        if (error === "NONE") go();
        else this.#init();
      });
    };
    go();
  }

  #abortEmpty(identity: Identity): void {
    this.#sendWithRetry(endTransaction(identity, this.#flow, false), producerError, (error, body) => {
      // No other producer uses this transactional id.
      if (error === "PRODUCER_FENCED")
        return this.#ports.fail(new Error(`S55 ${this.id} was fenced although no producer replaced it`));
      if (error !== "NONE") return this.#init();
      this.#become(producerOutcome(body));
      this.next();
    });
  }

  #steps(identity: Identity, partition: number, values: readonly string[]): Step[] {
    const write: Step = (onError) => {
      const sequence = this.#sequences.get(partition) ?? 0;
      this.#sequences.set(partition, sequence + values.length);
      const batch = { values, sequence, timestampMs: this.#ports.time.wallMs };
      const request = produceInTransaction(identity, this.#flow, { topic: TOPIC, partition }, batch);
      const find = () => this.#ports.leaderOf(TOPIC, partition);
      this.#sendWithRetry(request, produceError, onError, find);
    };
    if (this.#flow === "new") return [write];
    return [(onError) => this.#sendWithRetry(addPartition(identity, TOPIC, partition), addOutcome, onError), write];
  }

  #offsetSteps(identity: Identity, number: number): Step[] {
    const commit: Step = (onError) => {
      const request = commitInTransaction(identity, this.#flow, { groupId: this.#groupId, topic: TOPIC }, number);
      this.#sendToGroup(request, onError);
    };
    if (this.#flow === "new") return [commit];
    return [(onError) => this.#sendWithRetry(addOffsets(identity, this.#groupId), producerError, onError), commit];
  }

  #end(identity: Identity, transaction: Transaction, commits: boolean): void {
    // From here on, the transaction may commit without this producer learning of it.
    if (commits) transaction.outcome = "unknown";
    this.#sendWithRetry(endTransaction(identity, this.#flow, commits), producerError, (error, body) => {
      if (error !== "NONE") return this.#init();
      transaction.outcome = commits ? "committed" : "aborted";
      if (this.#flow === "new") this.#become(producerOutcome(body));
      this.next();
    });
  }

  #sendToGroup(request: ApiRequest, onError: (error: string) => void): void {
    const { cluster, rng } = this.#ports;
    cluster.call(rng.pick(cluster.brokers).id, findCoordinator(this.#groupId), REQUEST_TIMEOUT_MS, (found) => {
      const coordinator = found.ok ? coordinatorOutcome(found.body) : -1;
      // Only a lookup creates the offsets topic.
      if (coordinator < 0) return void this.#ports.time.after(30, () => this.#sendToGroup(request, onError));
      let isFirst = true;
      this.#sendWithRetry(request, commitOutcome, onError, () => {
        const at = isFirst ? coordinator : rng.pick(cluster.brokers).id;
        isFirst = false;
        return at;
      });
    });
  }

  /** Retries until the request succeeds or fails with a non-retriable error. */
  #sendWithRetry(
    request: ApiRequest,
    errorOf: (body: unknown) => string,
    onFinal: (error: string, body: unknown) => void,
    find: () => number = () => this.#coordinator,
  ): void {
    const { cluster, time, rng } = this.#ports;
    const to = find();
    const retry = () => void time.after(rng.between(5, 60), () => this.#sendWithRetry(request, errorOf, onFinal, find));
    if (to < 0) return this.#lookUp(retry);
    cluster.call(to, request, REQUEST_TIMEOUT_MS, (result) => {
      const error = result.ok ? errorOf(result.body) : result.reason;
      if (!RETRIABLE.has(error)) return onFinal(error, result.ok ? result.body : null);
      this.#coordinator = -1;
      retry();
    });
  }

  #lookUp(onDone: () => void): void {
    const { cluster, rng } = this.#ports;
    cluster.call(rng.pick(cluster.brokers).id, findTransactionCoordinator(this.id), REQUEST_TIMEOUT_MS, (result) => {
      this.#coordinator = result.ok ? coordinatorOutcome(result.body) : -1;
      onDone();
    });
  }
}

type Step = (onError: (error: string) => void) => void;

function produceError(body: unknown): string {
  return produceOutcome(body).error;
}

function producerError(body: unknown): string {
  return producerOutcome(body).error;
}
