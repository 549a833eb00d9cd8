/** Sends the Fetch and ListOffsets requests that a consumer's partitions need: at most one of each per leader. */
import { type ErrorName, type NodeId, partitionKey, type Position, type TopicPartition } from "@vitrine/core";
import type { CallFailure, Echo, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { decodeRecords } from "../read/decode.ts";
import { fetchTopicsFromLeader, type PartitionChunk } from "../read/fetch-leader.ts";
import { EARLIEST, LATEST } from "../read/list-offsets.ts";
import { offsetsOfLeader } from "../read/offsets-of-leader.ts";
import { type DamagedRange, isPermanentReadError, unreadable } from "../read/read-failures.ts";
import { isAnyRecreated } from "../metadata/topic-ids.ts";
import type { ConsumerOptions, Isolation } from "./options.ts";
import { type ConsumerState, inFetchOrder, type Request, type Response } from "./state/consumer-state.ts";
import type { PartitionState, Step } from "./state/partition-state.ts";

export interface FetchTerms {
  readonly isolation: Isolation;
  readonly maxWaitMs: number;
  readonly maxBytes: number;
  /** Decoding of a partition stops at the batch that reaches this number. */
  readonly maxRecords: number;
}

interface FetchListener {
  onResponse(): void;
  /** An exception, as opposed to an error in a response. */
  onError(cause: unknown): void;
}

interface SentRequest extends Request {
  readonly state: PartitionState;
  /** An echo advances it, so that the response still applies (CO17). */
  step: Step;
}

/** One topic's part of a fetch. Records below its positions are skipped when the response is decoded. */
interface FetchedTopic {
  readonly topic: TopicInfo;
  readonly positions: Map<number, Position>;
  readonly requests: Map<number, SentRequest>;
}

interface InFlight {
  readonly leader: NodeId;
  readonly requests: readonly SentRequest[];
  /** When the leader stops waiting for records; 0 if the request is not a long poll. */
  readonly waitsUntilMs: number;
  readonly abort: AbortController;
}

const LIST_OFFSETS_TIMEOUT_MS = 2_000;
/** An abandoned long poll occupies its connection until it ends, so one that ends this soon is not replaced. */
const REPLACE_AFTER_MS = 500;

export class Fetcher {
  readonly #engine: Engine;
  readonly #state: ConsumerState;
  readonly #options: ConsumerOptions;
  readonly #listener: FetchListener;
  readonly #fetches = new Map<NodeId, InFlight>();
  readonly #lookups = new Map<NodeId, InFlight>();
  /** Leaders whose last response had no data, although their end offsets may promise some. */
  readonly #drained = new Set<NodeId>();

  constructor(engine: Engine, state: ConsumerState, options: ConsumerOptions, listener: FetchListener) {
    this.#engine = engine;
    this.#state = state;
    this.#options = options;
    this.#listener = listener;
  }

  /** Whether a request is in flight that its leader responds to without waiting. */
  get awaitsResponse(): boolean {
    return this.#lookups.size > 0 || this.#fetches.values().some(({ waitsUntilMs }) => waitsUntilMs === 0);
  }

  get fetchCount(): number {
    return this.#fetches.size;
  }

  /** Detects recreated topics, and abandons requests to former leaders, which may never respond. */
  followMetadata(): void {
    for (const state of this.#state.all) {
      const topic = this.#engine.topic(state.topic);
      if (topic !== undefined) state.followTopic(topic.topicId, topic.hasSubstituteId === true);
    }
    this.abort(({ leader, requests }) => requests.some((request) => this.#leaderOf(request) !== leader));
  }

  abort(isAbandoned: (inFlight: InFlight) => boolean = () => true): void {
    for (const byLeader of [this.#fetches, this.#lookups])
      for (const inFlight of byLeader.values()) {
        if (!isAbandoned(inFlight)) continue;
        this.#end(byLeader, inFlight);
        inFlight.abort.abort();
      }
  }

  /** Sends what is due. Without terms, only offsets are looked up. */
  send(isolation: Isolation, terms: FetchTerms | null): void {
    // A tail calls this several times for each record, while its fetches wait at the leaders.
    if (this.#fetches.size > 0 && !this.#state.some(needsRequest)) return;
    this.followMetadata();
    const nowMs = performance.now();
    const started = this.#state.active.filter(({ step }) => step.kind !== "committed");
    for (const [leader, states] of Map.groupBy(started, (state) => this.#leaderOf(state))) {
      const due = states.filter(({ retryAtMs }) => retryAtMs <= nowMs);
      if (due.length === 0) continue;
      if (leader === -1) {
        for (const state of due) this.#state.apply(state, { type: "error", error: "LEADER_NOT_AVAILABLE" }, nowMs);
        this.#engine.refreshMetadata([...new Set(due.map(({ topic }) => topic))], "retry");
        continue;
      }
      const unknown = due.filter(({ step }) => step.kind !== "fetch");
      if (unknown.length > 0 && !this.#lookups.has(leader))
        void this.#run(this.#lookups, leader, unknown, 0, (sent) => this.#listOffsets(sent, isolation));
      const ready = due.filter(({ step }) => step.kind === "fetch");
      if (terms === null || ready.length === 0 || !this.#makeRoom(leader, ready, nowMs)) continue;
      // The other partitions of this leader join the next fetch, so this one must end soon.
      const limitMs = ready.length < states.length ? REPLACE_AFTER_MS : Infinity;
      const isBehind = this.#options.prefetchBytes !== 0 && this.#isBehind(leader, ready);
      const waitMs = isBehind ? 0 : Math.ceil(Math.min(terms.maxWaitMs, limitMs));
      void this.#run(this.#fetches, leader, inFetchOrder(ready), waitMs, (sent) => this.#fetch(sent, terms, waitMs));
    }
  }

  /** Whether a fetch can be sent. Abandons a long poll that would keep one of these partitions waiting. */
  #makeRoom(leader: NodeId, ready: readonly PartitionState[], nowMs: number): boolean {
    const inFlight = this.#fetches.get(leader);
    if (inFlight === undefined) return true;
    if (inFlight.waitsUntilMs - nowMs <= REPLACE_AFTER_MS) return false;
    const steps = new Set(inFlight.requests.map(({ step }) => step));
    if (ready.every(({ step }) => steps.has(step))) return false;
    this.abort((other) => other === inFlight);
    return true;
  }

  /** A prefetch that need not wait does not take one of the connections for long polls. */
  #isBehind(leader: NodeId, ready: readonly PartitionState[]): boolean {
    const hasData = !this.#drained.has(leader);
    return ready.some(({ log, step }) => log === null || (hasData && "from" in step && step.from.offset < log.end));
  }

  async #run(
    byLeader: Map<NodeId, InFlight>,
    leader: NodeId,
    states: readonly PartitionState[],
    waitMs: number,
    call: (inFlight: InFlight) => Promise<(request: Request) => Response>,
  ): Promise<void> {
    const requests = states.map((state) => ({
      topic: state.topic,
      partition: state.partition,
      step: state.step,
      state,
    }));
    const waitsUntilMs = waitMs === 0 ? 0 : performance.now() + waitMs;
    const requestedMs = Date.now();
    const inFlight = { leader, requests, waitsUntilMs, abort: new AbortController() };
    byLeader.set(leader, inFlight);
    if (byLeader === this.#fetches) for (const state of states) state.fetching = state.step;
    const responseTo = await call(inFlight).catch((cause: unknown) => {
      this.#listener.onError(cause);
      return (request: Request) => this.#error(request, "UNKNOWN_SERVER_ERROR");
    });
    if (inFlight.abort.signal.aborted) return;
    this.#end(byLeader, inFlight);
    const nowMs = performance.now();
    for (const request of requests) {
      const { state } = request;
      const { log, position } = state;
      this.#state.apply(request, responseTo(request), nowMs);
      if (state.log !== log && byLeader === this.#fetches) state.onFetched(position, requestedMs, Date.now());
    }
    this.#listener.onResponse();
  }

  #end(byLeader: Map<NodeId, InFlight>, { leader, requests }: InFlight): void {
    byLeader.delete(leader);
    for (const { state, step } of requests) if (state.fetching === step) state.fetching = null;
  }

  async #fetch({ leader, requests, abort }: InFlight, terms: FetchTerms, waitMs: number) {
    // Grouping by topic would let an idle partition take its topic's backlog to the front of every request (CO15).
    const topics: FetchedTopic[] = [];
    for (const request of requests) {
      if (topics.at(-1)?.topic.name !== request.topic)
        topics.push({ topic: this.#engine.topic(request.topic)!, positions: new Map(), requests: new Map() });
      topics.at(-1)!.positions.set(request.partition, positionOf(request)!);
      topics.at(-1)!.requests.set(request.partition, request);
    }
    const echoed = new Set<Request>();
    const onEcho = (echo: Echo) => {
      const request = this.#applyEcho(echo, leader, topics, terms);
      if (request === null) return;
      echoed.add(request);
      this.#listener.onResponse();
    };
    const outcome = await fetchTopicsFromLeader(this.#engine, {
      leader,
      topics,
      waitMs,
      bytes: terms.maxBytes,
      isolation: terms.isolation,
      recordsMax: terms.maxRecords,
      readBatch: this.#options.readBatch,
      dedicatedConnection: this.#options.dedicatedConnection === true,
      signal: abort.signal,
      onEcho: this.#options.takesEchoes === true && waitMs > 0 && requests.every(isAtEnd) ? onEcho : undefined,
    });
    if (!outcome.ok) return (request: Request) => this.#error(request, outcome.reason);
    if (this.#options.verifyTopicIds === true) {
      const suspects = topics.filter((_, at) => outcome.topics[at]!.chunks.some(mayBeRecreated)).map((at) => at.topic);
      if (suspects.length > 0 && (await isAnyRecreated(this.#engine, leader, [...new Set(suspects)])))
        return (request: Request) => this.#error(request, "INCONSISTENT_TOPIC_ID");
    }
    const chunks = new Map<string, PartitionChunk>();
    for (const [at, { topic }] of topics.entries())
      for (const chunk of outcome.topics[at]!.chunks) chunks.set(partitionKey(topic.name, chunk.partition), chunk);
    this.#drained.add(leader);
    return (request: Request): Response => {
      const chunk = chunks.get(partitionKey(request.topic, request.partition));
      if (chunk === undefined) return this.#error(request, "UNKNOWN_SERVER_ERROR");
      const { records, next, compression, logStart, end, highWatermark } = chunk;
      const log = { logStart, end, highWatermark };
      if (chunk.divergesAt !== null) return { type: "diverged", offset: chunk.divergesAt, log };
      if (chunk.error !== "NONE") return this.#error(request, chunk.error, chunk.damaged);
      // The leader may have responded before the echoed batch was committed.
      if (echoed.has(request) && end < next.offset)
        Object.assign(log, { end: next.offset, highWatermark: Math.max(highWatermark, next.offset) });
      if (next.offset > positionOf(request)!.offset) this.#drained.delete(leader);
      return { type: "records", records, next, log, leader, compression };
    };
  }

  /** Buffers the batch if it is the next one of a caught-up partition, and returns that partition's request (CO17). */
  #applyEcho(echo: Echo, leader: NodeId, topics: readonly FetchedTopic[], { maxBytes }: FetchTerms): Request | null {
    const { topicId, partition, baseOffset } = echo;
    const fetched = topics.find(({ topic, requests }) => topic.topicId === topicId && requests.has(partition));
    if (fetched === undefined || echo.leader !== leader) return null;
    const request = fetched.requests.get(partition)!;
    const { state } = request;
    const from = fetched.positions.get(partition)!;
    const isCurrent = state.step === request.step && state.bufferedBytes < maxBytes;
    const isNext = from.offset === baseOffset;
    if (!isCurrent || !isNext || fetched.topic.partitions[partition]?.leaderEpoch !== echo.leaderEpoch) return null;
    const { records, next, compression } = decodeRecords(echo.batch, from, [], Infinity, this.#options.readBatch);
    const log = { logStart: echo.logStart, end: next.offset, highWatermark: next.offset };
    this.#state.apply(request, { type: "records", records, next, log, leader, compression }, performance.now());
    state.fetching = request.step = state.step;
    fetched.positions.set(partition, next);
    return request;
  }

  async #listOffsets({ leader: node, requests: partitions, abort: { signal } }: InFlight, isolation: Isolation) {
    const query = { node, partitions, isolation, timeoutMs: LIST_OFFSETS_TIMEOUT_MS, signal };
    const list = (timestamp: number) => offsetsOfLeader(this.#engine, { ...query, timestamp });
    const [starts, ends] = await Promise.all([list(EARLIEST), list(LATEST)]);
    return (request: Request): Response => {
      const key = partitionKey(request.topic, request.partition);
      const [start, end] = [starts.get(key)!, ends.get(key)!];
      const error = start.error === "NONE" ? end.error : start.error;
      if (error !== "NONE") return this.#error(request, error);
      return { type: "offsets", log: { logStart: start.offset, end: end.offset, highWatermark: end.offset } };
    };
  }

  #error(request: Request, error: ErrorName | CallFailure, damaged?: DamagedRange): Response {
    if (!isPermanentReadError(error)) return { type: "error", error };
    const failure = unreadable(
      this.#engine,
      request.topic,
      request.partition,
      error,
      positionOf(request)?.offset,
      damaged,
    );
    return { type: "error", error, failure };
  }

  #leaderOf({ topic, partition }: TopicPartition): NodeId {
    return this.#engine.topic(topic)?.partitions[partition]?.leader ?? -1;
  }
}

/** Only then can an echo be applied. The leader would delay the records of one that is ignored. */
function isAtEnd(request: SentRequest): boolean {
  return request.state.lastError === null && request.state.log?.end === positionOf(request)!.offset;
}

function needsRequest({ isActive, step, fetching }: PartitionState): boolean {
  return isActive && step !== fetching;
}

function positionOf({ step }: Request): Position | undefined {
  return "from" in step ? step.from : undefined;
}

/**
 * A topic that was recreated a moment ago has no backlog, so reading a backlog needs no second round trip. At worst, a
 * few records are returned early, and again after the reset.
 */
function mayBeRecreated({ error, divergesAt, records, next, end }: PartitionChunk): boolean {
  return error === "OFFSET_OUT_OF_RANGE" || divergesAt !== null || (records.length > 0 && next.offset >= end);
}
