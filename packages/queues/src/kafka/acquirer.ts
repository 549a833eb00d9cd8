/**
 * Acquires jobs from one leader after another, and never more than were requested (QK5). Kafka counts every acquisition
 * as a delivery, so a job that reaches no worker is held for the next receive instead of being released.
 */
import { randomUUID } from "node:crypto";
import { type NodeId, uuidFromBytes } from "@vitrine/core";
import { sizeOf, waitAtMost } from "@vitrine/kafka-client";
import type { StoredRecord } from "@vitrine/protocol";
import type { ShareFetchResponsePartitionData } from "@vitrine/protocol/types";
import type { ReceivedJob, ReceiveOptions } from "../backend.ts";
import { acquiredOffsets } from "../native/acquired-records.ts";
import { keyOf, type SourcePartition } from "../native/leader-call.ts";
import { type PartitionError, RECEIVE_BYTES_MAX } from "../native/leases.ts";
import { encodeReceipt } from "../native/receipt.ts";
import type { Delivery } from "./deliveries.ts";
import { type Locks, RENEW_FRACTION } from "./locks.ts";
import type { FetchTerms, ShareSession } from "./share-session.ts";

/** After this long without a response, the next leader is visited. */
const OVERDUE_MS = 3_000;
/** How long a fetch waits for a leader to load the state of new partitions. */
const LOAD_WAIT_MS = 1_000;
/** A leader responds when it has loaded one partition. For this long afterwards, others may still appear empty. */
const LOADING_MS = 300;
const PROBE_WAIT_MIN_MS = 20;
const PROBE_WAIT_MAX_MS = 250;
const SKIPPING_MS = 1_000;
const GAP_FETCH_MAX = 10_000;
const UNCLAIMED_MS = 10_000;

interface Visit {
  readonly errors: readonly PartitionError[];
  /** The leader passed offsets that are not jobs, so another fetch may find some. */
  readonly hasSkipped: boolean;
  /** The last acquired offset of this partition is followed by `length` more offsets without a record. */
  readonly gap?: { readonly at: SourcePartition; readonly length: number } | undefined;
}

export class Acquirer {
  readonly #queue: string;
  readonly #locks: Locks;
  readonly #sessionAt: (node: NodeId) => ShareSession;
  #unclaimed: { readonly delivery: Delivery; readonly record: StoredRecord }[] = [];
  /** The leaders with a fetch in flight. */
  readonly #busy = new Set<NodeId>();
  readonly #roundTripMinMs = new Map<NodeId, number>();
  /** The leaders whose last probe returned early. The next has the longest wait, which tolerates more jitter. */
  readonly #skipping = new Set<NodeId>();
  #loadingUntilMs = 0;
  #rotation = 0;

  constructor(queue: string, locks: Locks, sessionAt: (node: NodeId) => ShareSession) {
    this.#queue = queue;
    this.#locks = locks;
    this.#sessionAt = sessionAt;
  }

  get isLoading(): boolean {
    return performance.now() < this.#loadingUntilMs;
  }

  /** Acquires until as many jobs are unclaimed as `demand` returns, or the leaders have no more. */
  async acquire(partitions: readonly SourcePartition[], demand: () => number): Promise<Visit> {
    this.#dropEnded();
    const byLeader = [...Map.groupBy(partitions, ({ leader }) => leader).values()];
    const turn = this.#rotation++;
    const order = rotate(byLeader, turn).map((run) => rotate(run, Math.floor(turn / byLeader.length)));
    const visits = new Map<readonly SourcePartition[], Visit>();
    const deadline = performance.now() + SKIPPING_MS;
    for (const isProbe of [false, true])
      for (const run of order) {
        const missing = () => (isProbe && this.#unclaimed.length > 0 ? 0 : demand() - this.#unclaimed.length);
        while (missing() > 0 && visits.get(run)?.errors.length !== run.length) {
          const gap = visits.get(run)?.gap;
          // A gap is fetched alone, because other partitions would fill the larger request with jobs.
          const visit = gap
            ? { ...(await this.#visit([gap.at], Math.min(gap.length, GAP_FETCH_MAX), false)), hasSkipped: true }
            : await this.#visit(run, missing(), isProbe);
          visits.set(run, visit);
          if (!visit.hasSkipped || performance.now() >= deadline) break;
        }
      }
    const all = [...visits.values()];
    return { errors: all.flatMap(({ errors }) => errors), hasSkipped: all.some(({ hasSkipped }) => hasSkipped) };
  }

  /** Hands unclaimed jobs to a worker, and starts their locks. */
  claim({ max, worker, lockMs: requestedMs }: ReceiveOptions): ReceivedJob[] {
    this.#dropEnded();
    let bytes = 0;
    const fitting = this.#unclaimed
      .slice(0, max)
      .filter(({ record }) => (bytes += sizeOf([record])) <= RECEIVE_BYTES_MAX);
    return this.#unclaimed.splice(0, Math.max(1, fitting.length)).map(({ delivery, record }) => {
      const { receipt, at, deliveryCount } = delivery;
      const lockMs = requestedMs ?? this.#sessionAt(at.leader).lockMs;
      delivery.holder = worker;
      delivery.untilMs = performance.now() + lockMs;
      return { receipt, topic: at.topic, partition: at.partition, record, deliveryCount, lockMs };
    });
  }

  #dropEnded(): void {
    this.#unclaimed = this.#unclaimed.filter(
      ({ delivery }) => delivery.outcome === null && delivery.untilMs < Infinity,
    );
  }

  async #visit(run: readonly SourcePartition[], maxRecords: number, isProbe: boolean): Promise<Visit> {
    const node = run[0]!.leader;
    const failed: Visit = { errors: run.map((at) => ({ error: "timeout", message: null, at })), hasSkipped: false };
    if (node === -1 || this.#busy.has(node)) return failed;
    const session = this.#sessionAt(node);
    const isNew = !session.has(run);
    const roundTripMs = this.#roundTripMinMs.get(node) ?? Infinity;
    // Kafka's response is the same after skipping aborted records and at the end of the log. A probe distinguishes the
    // two: it waits briefly for a byte, and returns early only in the first case.
    const wantedMs = this.#skipping.has(node) ? Infinity : PROBE_WAIT_MIN_MS + 2 * roundTripMs;
    const probeWaitMs = Math.ceil(Math.min(PROBE_WAIT_MAX_MS, wantedMs));
    const wait = isProbe
      ? { minBytes: 1, maxWaitMs: probeWaitMs }
      : { minBytes: 0, maxWaitMs: isNew ? LOAD_WAIT_MS : 0 };
    const terms: FetchTerms = { ...wait, maxRecords, maxBytes: RECEIVE_BYTES_MAX };
    this.#busy.add(node);
    const request = session.fetch(run, terms, ({ rows, errors, sentMs }) => {
      this.#busy.delete(node);
      const elapsedMs = performance.now() - sentMs;
      if (errors.length === 0) this.#roundTripMinMs.set(node, Math.min(roundTripMs, elapsedMs));
      if (isNew) this.#loadingUntilMs = performance.now() + LOADING_MS;
      const gaps = rows.flatMap(({ at, data }) => this.#hold(at, data, sentMs) ?? []);
      const isEarly = isProbe && rows.length + errors.length === 0 && elapsedMs < 0.9 * probeWaitMs;
      if (isEarly) this.#skipping.add(node);
      else if (isProbe) this.#skipping.delete(node);
      return { errors, hasSkipped: gaps.length > 0 || isEarly, gap: gaps.find(({ length }) => length > 0) };
    });
    return (await waitAtMost(OVERDUE_MS, request)) ?? failed;
  }

  /** Returns a gap if an acquired offset had no record. */
  #hold(at: SourcePartition, data: ShareFetchResponsePartitionData, sentMs: number): Visit["gap"] {
    const session = this.#sessionAt(at.leader);
    const leaseId = uuidFromBytes(Buffer.from(randomUUID().replaceAll("-", ""), "hex"));
    const deadlines = {
      untilMs: performance.now() + UNCLAIMED_MS,
      renewedMs: sentMs,
      renewAtMs: sentMs + RENEW_FRACTION * session.lockMs,
    };
    let gap: Visit["gap"];
    const reader = { queue: this.#queue, topicId: at.topicId };
    for (const found of acquiredOffsets(keyOf(at.topicId, at.partition), data, reader)) {
      const { offset, deliveryCount } = found;
      if ("action" in found && found.action.type === "gap") {
        gap = { at, length: found.gapsAfter };
        void session.acknowledge({ at, offset, type: "gap", isCurrent: () => true });
        continue;
      }
      const receipt = encodeReceipt(this.#queue, { ...at, offset, leaseId, deliveryCount, stateEpoch: 0 });
      const delivery: Delivery = { receipt, at, offset, deliveryCount, holder: null, outcome: null, ...deadlines };
      this.#locks.deliveries.add(delivery);
      if ("record" in found) this.#unclaimed.push({ delivery, record: found.record });
      else void this.#locks.abandon(delivery, "The record could not be read on its last delivery attempt.");
    }
    return gap;
  }
}

function rotate<Item>(items: readonly Item[], steps: number): Item[] {
  const start = steps % items.length;
  return [...items.slice(start), ...items.slice(0, start)];
}
