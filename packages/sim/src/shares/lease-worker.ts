/** A worker that sends the HTTP API's queue requests. */
import {
  jsonTag,
  QUEUE_TAG,
  type QueueFetched,
  type SettleAction,
  type Settlement,
  type SettleResult,
  type ShareAcknowledgeResponse,
  type ShareFetchResponse,
  tagJson,
} from "@vitrine/protocol";
import { deliveriesOf, type JobPartition, settle, shareFetch } from "./share-requests.ts";
import { actionFor, REQUEST_TIMEOUT_MS, type WorkerPorts, workMs } from "./worker-ports.ts";

export class LeaseWorker {
  readonly #ports: WorkerPorts;
  readonly #name: string;
  readonly #at: JobPartition;
  #leases = 0;

  constructor(ports: WorkerPorts, name: string, at: JobPartition) {
    this.#ports = ports;
    this.#name = name;
    this.#at = at;
  }

  next(): void {
    const { time, rng } = this.#ports;
    time.after(rng.between(5, 100), () => {
      if (this.#ports.isActive()) this.#receive();
    });
  }

  #receive(): void {
    const { cluster, time, rng, history } = this.#ports;
    const at = this.#at;
    const leader = this.#ports.leaderOf(at.topic, at.partition);
    const leaseId = `${this.#name} ${++this.#leases}`;
    const unknownTags = [jsonTag(QUEUE_TAG, { type: "receive", worker: this.#name, lockMs: null })];
    const maxRecords = rng.pick(this.#ports.isThrottled() ? [1, 1, 3] : [1, 5, 100]);
    const request = shareFetch(at, { memberId: leaseId, maxRecords, unknownTags });
    const requestedAtMs = time.nowMs;
    cluster.call(leader, request, REQUEST_TIMEOUT_MS, (result) => {
      this.next();
      const row = result.ok ? (result.body as ShareFetchResponse).responses[0]?.partitions[0] : undefined;
      if (row?.errorCode !== 0) return;
      const { stateEpoch } = tagJson(row, QUEUE_TAG) as QueueFetched;
      const settlements = deliveriesOf(row).flatMap((delivery) => {
        history.delivered(at, delivery, leader, requestedAtMs);
        const { offset, deliveryCount } = delivery;
        return this.#actionsFor(offset).map((action) => ({ offset, leaseId, deliveryCount, stateEpoch, action }));
      });
      if (settlements.length > 0) time.after(workMs(rng), () => this.#settle(settlements));
    });
  }

  /** Without a final action, the lock expires. */
  #actionsFor(offset: number): SettleAction[] {
    const { rng } = this.#ports;
    if (rng.percent(2)) return [{ type: "return" }];
    const actions: SettleAction[] = rng.percent(10) ? [{ type: "extend", lockMs: null }] : [];
    if (rng.percent(2)) return actions;
    const type = actionFor(offset, rng);
    const reason = rng.pick([null, "Größe ".repeat(rng.below(100))]);
    if (type === "release") return [...actions, { type, reason, delayMs: rng.pick([null, 0, rng.below(600)]) }];
    return [...actions, type === "accept" ? { type } : { type, reason }];
  }

  #settle(settlements: readonly Settlement[]): void {
    const { cluster, time, history } = this.#ports;
    const at = this.#at;
    if (!this.#ports.isActive()) return;
    const leader = this.#ports.leaderOf(at.topic, at.partition);
    cluster.call(leader, settle(at, settlements), REQUEST_TIMEOUT_MS, (result) => {
      const row = result.ok ? (result.body as ShareAcknowledgeResponse).responses[0]?.partitions[0] : undefined;
      const results = row?.errorCode === 0 ? (tagJson(row, QUEUE_TAG) as readonly SettleResult[]) : null;
      for (const [index, { offset, action }] of settlements.entries()) {
        if (action.type !== "accept") continue;
        if (results === null) history.possiblyAccepted(at, offset);
        else if (results[index]!.status === "ok") history.accepted(at, offset, time.nowMs);
      }
      if (results === null) time.after(50, () => this.#settle(settlements));
    });
  }
}
