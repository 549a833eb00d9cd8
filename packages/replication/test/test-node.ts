/**
 * One broker of the harness: a store, a partition, its fetch plans and its session cache. All output goes through
 * `Environment`.
 */
import { errorCode, type NodeId, Offset, type Random, randomBelow, Uuid } from "@vitrine/core";
import type { Batch, LogKey, LogStore } from "@vitrine/storage/log";
import {
  newFetchResponse,
  newFetchResponseEpochEndOffset,
  newFetchResponseFetchableTopicResponse,
  newFetchResponsePartitionData,
  type FetchRequest,
  type FetchResponse,
  type FetchResponsePartitionData,
} from "@vitrine/protocol/types";
import {
  type AlterPartitionItem,
  type FetchContext,
  FetchPlans,
  FetchSessions,
  fetcherId,
  type FetchSpec,
  Partition,
  type ReplicationEffect,
  type ReplicationSettings,
  toSessionRequest,
  toFetchRequest,
  toPlannedResponse,
} from "../src/index.ts";
import type { Disk } from "./disk.ts";
import { hasValidCrc, makeMarker } from "./test-batch.ts";
import type { MetadataVersion } from "./tiny-controller.ts";

export const TOPIC_ID = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");
export const LOG_KEY = `${TOPIC_ID}-0` as LogKey;

export interface Environment {
  nowMs(): number;
  fetch(from: NodeId, to: NodeId, request: FetchRequest, requestId: number): void;
  respond(from: NodeId, to: NodeId, response: FetchResponse, requestId: number): void;
  alterPartition(from: NodeId, item: AlterPartitionItem, requestId: number): void;
  /** Runs a callback after `ms`, unless the node has crashed by then. */
  later(node: TestNode, ms: number, run: () => void): void;
  onEffect(node: TestNode, effect: ReplicationEffect): void;
}

export interface ParkedFetch {
  readonly from: NodeId;
  readonly requestId: number;
  readonly context: FetchContext;
  readonly deadlineMs: number;
}

export class TestNode {
  readonly id: NodeId;
  readonly brokerEpoch: number;
  readonly store: LogStore;
  readonly #disk: Disk;
  readonly partition: Partition;
  readonly effects: ReplicationEffect[] = [];
  readonly plans: FetchPlans;
  readonly #sessions: FetchSessions;
  readonly #environment: Environment;
  readonly #minIsr: number;
  #metadataVersion = -1;
  #parked: ParkedFetch[] = [];

  constructor(options: {
    id: NodeId;
    brokerEpoch: number;
    disk: Disk;
    settings: ReplicationSettings;
    minIsr: number;
    random: Random;
    environment: Environment;
  }) {
    this.id = options.id;
    this.brokerEpoch = options.brokerEpoch;
    this.#disk = options.disk;
    this.store = options.disk.open();
    this.#environment = options.environment;
    this.#minIsr = options.minIsr;
    this.plans = new FetchPlans(options.settings);
    this.#sessions = new FetchSessions({ newSessionId: () => 1 + randomBelow(options.random, 0x7fff_fff0) });
    const log = this.store.create({
      key: LOG_KEY,
      topicId: TOPIC_ID,
      partition: 0,
      topicName: "t",
      retentionClass: "delete",
    });
    const { id: localId, settings } = options;
    this.partition = new Partition({
      topicId: TOPIC_ID,
      topicName: "t",
      index: 0,
      localId,
      log,
      settings,
      markerBatch: makeMarker,
      effects: this.effects,
    });
  }

  get log() {
    return this.partition.log;
  }

  onMetadata(metadata: MetadataVersion): void {
    if (metadata.version <= this.#metadataVersion) return;
    this.#metadataVersion = metadata.version;
    this.partition.applyMetadata(metadata.assignment, {
      liveness: metadata.liveness,
      minIsr: this.#minIsr,
      localBrokerEpoch: this.brokerEpoch,
      nowMs: this.#environment.nowMs(),
    });
    this.plans.sync(this.partition);
  }

  onFetch(from: NodeId, request: FetchRequest, requestId: number): void {
    const opened = this.#sessions.begin(toSessionRequest(request), this.#environment.nowMs());
    if (!opened.ok) {
      this.#environment.respond(this.id, from, newFetchResponse({ errorCode: errorCode(opened.error) }), requestId);
      return;
    }
    const brokerEpoch = request.replicaState.replicaEpoch;
    const replicaId = fetcherId(request);
    for (const spec of opened.context.partitions) opened.context.watch(spec, LOG_KEY);
    const results = opened.context.partitions.map((spec) => this.#read(spec, replicaId, brokerEpoch));
    const hasContent = results.some(
      (data) => data.errorCode !== 0 || data.divergingEpoch.epoch >= 0 || data.records !== null,
    );
    if (hasContent || request.maxWaitMs === 0) {
      this.#reply(from, requestId, opened.context, results);
      return;
    }
    const deadlineMs = this.#environment.nowMs() + request.maxWaitMs;
    this.#parked.push({ from, requestId, context: opened.context, deadlineMs });
    this.#environment.later(this, request.maxWaitMs, () => {});
  }

  onResponse(leader: NodeId, response: FetchResponse | null, requestId: number): void {
    const nowMs = this.#environment.nowMs();
    if (response) this.plans.onResponse({ leader, requestId }, toPlannedResponse(response), hasValidCrc, nowMs);
    else this.plans.onFailure({ leader, requestId }, nowMs);
  }

  /** Ends a turn: drains effects, completes parked fetches, sends new fetches and submits writes. */
  settle(): void {
    const nowMs = this.#environment.nowMs();
    this.partition.tick(nowMs);
    for (const effect of this.effects.splice(0)) {
      this.#environment.onEffect(this, effect);
      if (effect.type === "alterPartition") this.#environment.alterPartition(this.id, effect.item, effect.requestId);
    }
    this.#sessions.touch(LOG_KEY);
    const parked = this.#parked;
    this.#parked = [];
    for (const fetch of parked) this.#unpark(fetch, nowMs);
    for (const planned of this.plans.next(nowMs)) {
      const identity = { replicaId: this.id, brokerEpoch: this.brokerEpoch, directoryId: this.store.directoryId };
      this.#environment.fetch(this.id, planned.leader, toFetchRequest(planned, identity), planned.requestId);
    }
    this.store.submitWrites();
  }

  /** Whole batches in [from, upTo), from the tail and, after a restart, from the disk below it. */
  batches(from: number, upTo: number): readonly Batch[] {
    const found: Batch[] = [];
    for (let next = from; next < upTo;) {
      const spec = { from: Offset(next), upTo: Offset(upTo), maxBytes: 1 << 20 };
      const read = this.log.readTail(spec);
      if (read.kind === "out-of-range") throw new Error(`node ${this.id}: [${next}, ${upTo}) is outside the log`);
      const batches = read.kind === "batches" ? read.batches : this.#disk.readNow(this.log, spec);
      if (batches.length === 0) break;
      found.push(...batches);
      next = batches.at(-1)!.meta.lastOffset + 1;
    }
    return found;
  }

  #unpark(fetch: ParkedFetch, nowMs: number): void {
    const { context, deadlineMs } = fetch;
    const results = context.partitions
      .filter((spec) => context.isCurrentSpec(spec))
      .map((spec) => this.#readAgain(spec));
    const ready = results.some((data) => data.errorCode !== 0 || data.records !== null);
    if (ready || context.isSuperseded || nowMs >= deadlineMs)
      this.#reply(fetch.from, fetch.requestId, context, results);
    else this.#parked.push(fetch);
  }

  #reply(to: NodeId, requestId: number, context: FetchContext, results: readonly FetchResponsePartitionData[]): void {
    const responded = context.filterResponse(results, (data) => ({
      topicId: TOPIC_ID,
      topicName: "",
      partitionIndex: data.partitionIndex,
      isError: data.errorCode !== 0,
      isDiverging: data.divergingEpoch.epoch >= 0,
      isRedirected: false,
      hasRecords: data.records !== null,
      hasUnread: false,
      highWatermark: data.highWatermark,
      logStartOffset: data.logStartOffset,
    }));
    const topic = newFetchResponseFetchableTopicResponse({ topicId: TOPIC_ID, partitions: responded.results });
    this.#environment.respond(
      this.id,
      to,
      newFetchResponse({ sessionId: responded.sessionId, responses: [topic] }),
      requestId,
    );
  }

  #read(spec: FetchSpec, replicaId: NodeId, brokerEpoch: number): FetchResponsePartitionData {
    const checked = this.partition.onFollowerFetch(
      {
        replicaId,
        brokerEpoch,
        fetchOffset: Offset(spec.fetchOffset),
        ...(spec.durableEndOffset === null ? {} : { durableEndOffset: Offset(spec.durableEndOffset) }),
        lastFetchedEpoch: spec.lastFetchedEpoch,
        currentLeaderEpoch: spec.currentLeaderEpoch,
        logStartOffset: Offset(spec.logStartOffset),
      },
      this.#environment.nowMs(),
    );
    if (checked.kind === "error") return this.#data({ errorCode: errorCode(checked.error) });
    if (checked.kind === "diverging")
      return this.#data({ divergingEpoch: newFetchResponseEpochEndOffset(checked.diverging) });
    return this.#data({ records: this.#records(spec.fetchOffset, checked.readableEnd) });
  }

  #readAgain(spec: FetchSpec): FetchResponsePartitionData {
    const error = this.partition.checkLeaderEpoch(spec.currentLeaderEpoch);
    return error
      ? this.#data({ errorCode: errorCode(error) })
      : this.#data({ records: this.#records(spec.fetchOffset, this.log.logEndOffset) });
  }

  #data(fields: Partial<FetchResponsePartitionData>): FetchResponsePartitionData {
    const { highWatermark, logStartOffset } = this.log;
    return newFetchResponsePartitionData({
      partitionIndex: 0,
      highWatermark,
      logStartOffset,
      records: null,
      ...fields,
    });
  }

  #records(from: number, upTo: number): Uint8Array | null {
    const batches = this.batches(from, upTo);
    if (batches.length === 0) return null;
    const bytes = new Uint8Array(batches.reduce((sum, batch) => sum + batch.bytes.length, 0));
    let at = 0;
    for (const batch of batches) {
      bytes.set(batch.bytes, at);
      at += batch.bytes.length;
    }
    return bytes;
  }
}
