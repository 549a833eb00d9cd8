/**
 * Allocates ids for idempotent producers. The controller grants unique blocks of 1,000 ids (KIP-730). A broker assigns
 * ids from its block and requests the next block before it runs out. Ids that remain when the process exits are never
 * used.
 */
import { errorFromCode } from "@vitrine/core";
import { ApiKey, newAllocateProducerIdsRequest, type AllocateProducerIdsResponse } from "@vitrine/protocol/types";
import type { ControllerChannel } from "./controller-channel.ts";
import type { Runtime } from "../runtime/runtime.ts";

interface Block {
  next: number;
  /** Exclusive. */
  readonly end: number;
  /** The next block is requested when `next` reaches this id. */
  readonly prefetchAt: number;
}

/** The fraction of a block that is used before the next one is requested, as in Kafka. */
const PREFETCH_AT = 0.9;
/** Maximum number of requests that wait for a block. Further requests get a retriable error. */
const WAITING_MAX = 10_000;
/** Well below the clients' default request timeout of 30 s, so that they get a retriable error in time. */
const ALLOCATE_TIMEOUT_MS = 5_000;

export class ProducerIds {
  readonly #runtime: Runtime;
  readonly #channel: ControllerChannel;
  readonly #brokerEpoch: () => number;
  #current: Block | null = null;
  #nextBlock: Block | null = null;
  #isInFlight = false;
  #waiting: ((id: number | null) => void)[] = [];

  constructor(runtime: Runtime, channel: ControllerChannel, brokerEpoch: () => number) {
    this.#runtime = runtime;
    this.#channel = channel;
    this.#brokerEpoch = brokerEpoch;
  }

  /** Calls `onId` once, in this turn or a later one, with an unused id, or with null if none is available. */
  next(onId: (id: number | null) => void): void {
    const id = this.#take();
    if (id !== null) {
      onId(id);
      return;
    }
    if (this.#waiting.length >= WAITING_MAX) {
      onId(null);
      return;
    }
    this.#waiting.push(onId);
    this.#requestBlock();
  }

  #take(): number | null {
    if (this.#current === null || this.#current.next >= this.#current.end) {
      this.#current = this.#nextBlock;
      this.#nextBlock = null;
    }
    const block = this.#current;
    if (block === null) return null;
    const id = block.next++;
    if (block.next >= block.prefetchAt && this.#nextBlock === null) this.#requestBlock();
    return id;
  }

  #requestBlock(): void {
    if (this.#isInFlight) return;
    this.#isInFlight = true;
    const { nodeId: brokerId } = this.#runtime.config;
    const request = newAllocateProducerIdsRequest({ brokerId, brokerEpoch: this.#brokerEpoch() });
    this.#channel.call(ApiKey.AllocateProducerIds, request, ALLOCATE_TIMEOUT_MS, (result) => {
      this.#isInFlight = false;
      const reply = result.ok ? (result.body as AllocateProducerIdsResponse) : null;
      if (reply?.errorCode === 0 && reply.producerIdLen > 0) this.#add(reply.producerIdStart, reply.producerIdLen);
      else {
        const message = reply ? errorFromCode(reply.errorCode).name : result.ok ? "no response" : result.reason;
        this.#runtime.logger("warn", `could not get producer ids from the controller: ${message}`);
      }
      this.#serve();
    });
  }

  #add(start: number, length: number): void {
    this.#nextBlock = { next: start, end: start + length, prefetchAt: start + Math.floor(length * PREFETCH_AT) };
  }

  /** Completes every waiting request, with null if necessary, so that none waits for a second allocation. */
  #serve(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const onId of waiting) onId(this.#take());
  }
}
