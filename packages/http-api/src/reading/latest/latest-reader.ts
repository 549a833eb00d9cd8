/** Brings one table up to the end of its topic, in rounds that concurrent callers share (LV2 to LV4). */
import { rejectRequest } from "@vitrine/api";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { fail, pauseOutlastsTombstones, RecordTail } from "@vitrine/kafka-client";
import { heldBytesOf } from "@vitrine/operations";
import { readBinaryStringRecords } from "@vitrine/protocol";
import { takeTurn } from "../../http/take-turn.ts";
import { boundsOf } from "../shared-tail/key-history.ts";
import { hasKey, type KeySet } from "../shared-tail/state/key-index.ts";
import type { Positions } from "../reader/reader-state.ts";
import { type Entry, type LatestForm, LatestTable } from "./latest-table.ts";

export interface LatestQuery extends LatestForm {
  readonly topic: TopicInfo;
  readonly partitions: readonly number[];
  readonly keys: KeySet | null;
}

export interface LatestState {
  /** It may have more keys than the caller selected. */
  readonly records: readonly Entry[];
  readonly hidden: readonly Entry[];
  readonly positions: Positions;
}

export interface ReaderHost {
  readonly closing: AbortSignal;
  readonly limits: { readonly tableBytes: number; readonly roundMs: number };
  /** Throws if all tables together are too large. */
  makeRoom(): void;
}

/**
 * A response is decoded in one piece while other requests wait, so it should be small. But each costs a round trip, and
 * the broker reads ahead only for responses of at least 256 KiB.
 */
const FETCH_BYTES = 384 * 1024;
/** The limits are checked whenever this much has been read. */
const CHECK_INTERVAL_BYTES = 8 * 1024 * 1024;
const KEYS_PER_TURN = 250;
const STALL_MS = 10_000;

export class LatestReader {
  readonly #query: LatestQuery;
  readonly #host: ReaderHost;
  #table: LatestTable;
  #positions: Positions = new Map();
  #isTooLarge = false;
  #hasReachedEnd = false;
  #roundStartMs = performance.now();
  #current: Promise<unknown> = Promise.resolve();
  #next: Promise<LatestState | null> | null = null;

  constructor(query: LatestQuery, host: ReaderHost) {
    this.#query = query;
    this.#host = host;
    this.#table = new LatestTable(query);
  }

  get sizeBytes(): number {
    return this.#table.sizeBytes + this.#table.addedBytes;
  }

  get isTooLarge(): boolean {
    return this.#isTooLarge;
  }

  /** Null if the state is too large. The round in progress may end before the caller's last write, so it waits. */
  read(engine: Engine): Promise<LatestState | null> {
    if (this.#next !== null) return this.#next;
    this.#next = this.#current.then(takeTurn).then(() => {
      this.#next = null;
      return this.#isTooLarge ? null : this.#round(engine);
    });
    this.#current = this.#next.catch(() => {});
    return this.#next;
  }

  async #round(engine: Engine): Promise<LatestState | null> {
    const { partitions } = this.#query;
    const topic = engine.topicById(this.#query.topic.topicId) ?? this.#query.topic;
    // Only a load that takes several rounds could start over forever, so otherwise the shortest pause counts.
    const pauseMinMs = this.#hasReachedEnd ? 0 : undefined;
    const sinceMs = Math.min(this.#roundStartMs, this.#table.hidingSinceMs ?? Infinity);
    if (pauseOutlastsTombstones(topic, performance.now() - sinceMs, undefined, pauseMinMs)) this.#clear();
    this.#hasReachedEnd = false;
    this.#roundStartMs = performance.now();
    const isolation = "committed";
    const { earliest, latest } = await boundsOf(engine, { topic, partitions, isolation });
    const options = { topic: topic.name, partitions, isolation, fetchBytes: FETCH_BYTES, resetsPastEnd: true } as const;
    const tail = new RecordTail(
      { engine, closing: this.#host.closing },
      { ...options, readBatch: readBinaryStringRecords },
      topic,
    );
    try {
      const retained = [...this.#positions].filter(([at, { offset }]) => offset >= earliest.get(at)!.offset);
      await tail.seek({ from: "cursor", positions: new Map([...earliest, ...retained]), otherwise: "earliest" });
      await this.#readUpTo(tail, latest);
      this.#hasReachedEnd = true;
    } finally {
      tail.close();
      await this.#encode();
    }
    if (this.#isTooLarge) return null;
    const hidden: Entry[] = [];
    return { records: await inTurns(this.#table.snapshot(earliest, hidden)), hidden, positions: this.#positions };
  }

  async #readUpTo(tail: RecordTail<string>, ends: Positions): Promise<void> {
    const { topic, keys } = this.#query;
    const { closing, limits } = this.#host;
    const stalled = AbortSignal.timeout(limits.roundMs + STALL_MS);
    for (let readBytes = 0; !this.#isTooLarge; await takeTurn()) {
      const event = closing.aborted ? null : await tail.next(stalled);
      if (event === null) rejectLoading(`a leader of ${topic.name} did not respond, or the server is stopping`);
      if (event.type === "error") fail(event.failure);
      // After retention too, because the log starts of this round are then outdated.
      if (event.type === "gap" || tail.topicId !== topic.topicId) {
        if (event.type !== "gap" || event.reason !== "retention") this.#clear();
        rejectLoading(`records of ${topic.name} were deleted while they were read`);
      }
      const positions = (this.#positions = tail.positions());
      if (event.type === "caught-up") return;
      this.#table.add(
        event.partition,
        keys === null ? event.records : event.records.filter(({ key }) => key !== null && hasKey(keys, key)),
      );
      const left = ends
        .entries()
        .reduce((sum, [at, end]) => sum + Math.max(0, end.offset - positions.get(at)!.offset), 0);
      if (left === 0) return;
      if (performance.now() - this.#roundStartMs >= limits.roundMs)
        rejectLoading(`${left} offsets of ${topic.name} remain to be read`);
      for (const record of event.records) readBytes += heldBytesOf(record);
      if (readBytes < CHECK_INTERVAL_BYTES) continue;
      readBytes = 0;
      // Encoding is wasted if the key is written again, so it waits for the end of the round while there is room.
      if (this.sizeBytes > limits.tableBytes) await this.#encode();
      else this.#host.makeRoom();
    }
  }

  async #encode(): Promise<void> {
    await inTurns(this.#encodeWithinLimits());
    this.#isTooLarge ||= this.#table.sizeBytes > this.#host.limits.tableBytes;
    if (this.#isTooLarge) this.#clear();
    else this.#host.makeRoom();
  }

  /** A record's JSON can have six times its size, so the limits are checked as the table grows. */
  *#encodeWithinLimits(): Generator<void, void> {
    const table = this.#table;
    let checkedBytes = table.sizeBytes;
    for (const work = table.encode(); work.next().done !== true; yield) {
      if (table.sizeBytes < checkedBytes + CHECK_INTERVAL_BYTES) continue;
      checkedBytes = table.sizeBytes;
      if (checkedBytes > this.#host.limits.tableBytes) return;
      this.#host.makeRoom();
    }
  }

  #clear(): void {
    this.#table = new LatestTable(this.#query);
    this.#positions = new Map();
  }
}

async function inTurns<Result>(work: Generator<void, Result>): Promise<Result> {
  for (let count = 1; ; count++) {
    const step = work.next();
    if (step.done === true) return step.value;
    if (count % KEYS_PER_TURN === 0) await takeTurn();
  }
}

export function rejectLoading(reason: string): never {
  const detail = `${reason}; repeat the request to continue`;
  return rejectRequest("state-loading", detail);
}
