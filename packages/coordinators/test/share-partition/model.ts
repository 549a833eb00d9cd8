/** The rules of SPEC.md with one object per offset and no index. It has none of the fixed bounds. */
import type { Settlement, ShareState } from "@vitrine/protocol/types";
import type { Acquirer, LogBatch, ShareSettings } from "../../src/share-partition/index.ts";
import { decodeLease } from "../../src/share-partition/stored-lease.ts";
import { ACCEPT, type Range, REJECT, RELEASE, RENEW } from "./harness.ts";

interface Cell {
  phase: "waiting" | "in_flight" | "delayed" | "archiving" | "complete";
  count: number;
  /** Null: unread. */
  batch: { readonly size: number } | null;
  holder: Acquirer | null;
  isReleased: boolean;
  untilMs: number;
  wasDelayed: boolean;
  /** The delivery that failed the record. */
  failedAt: number | null;
}

const unread = (): Cell => ({
  phase: "waiting",
  count: 0,
  batch: null,
  holder: null,
  isReleased: false,
  untilMs: 0,
  wasDelayed: false,
  failedAt: null,
});

export function offsetsOf(first: number, last: number): number[] {
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, at) => first + at);
}

/** All times are wall-clock times. */
export class Model {
  readonly totals;
  settings: ShareSettings;
  nowMs: number;
  start: number;
  /** The end of the span, exclusive. */
  #end: number;
  #logStart = 0;
  #hasOnlyRemovedBatches = false;
  readonly #cells: Cell[] = [];

  constructor(state: ShareState, settings: ShareSettings, nowMs: number) {
    this.totals = { failedAttempts: 0, ...state.totals };
    this.settings = settings;
    this.nowMs = nowMs;
    this.start = this.#end = state.startOffset;
    for (const offset of offsetsOf(0, this.start - 1)) this.at(offset).phase = "complete";
    for (const range of state.ranges) {
      if (range.state === "available" && range.deliveryCount === 0 && range.availableAtMs === 0) continue;
      const batch = { size: range.lastOffset - range.firstOffset + 1 };
      const open = range.availableAtMs > nowMs ? "delayed" : "waiting";
      for (const offset of offsetsOf(range.firstOffset, range.lastOffset)) {
        const cell = this.#touch(offset);
        cell.phase = range.state === "available" ? open : range.state;
        Object.assign(cell, { batch, count: range.deliveryCount, untilMs: range.availableAtMs });
        const holder = decodeLease(range.reason);
        cell.wasDelayed = range.availableAtMs > 0 && !holder;
        if (holder) Object.assign(cell, { phase: "in_flight", holder, count: cell.count + 1 });
        if (range.state === "archiving") cell.failedAt = range.deliveryCount;
      }
    }
  }

  at(offset: number): Cell {
    return (this.#cells[offset] ??= unread());
  }

  inPhase(phase: Cell["phase"], end = this.#end): number[] {
    return offsetsOf(this.start, end - 1).filter((offset) => this.at(offset).phase === phase);
  }

  nextOffset(type: Acquirer["type"]): number | null {
    const next = this.inPhase("waiting")[0] ?? this.#end;
    if (type === "lease") return this.inPhase("in_flight").length < this.settings.recordLocksMax ? next : null;
    return next < this.#end || this.#room > 0 ? next : null;
  }

  fetch(session: Extract<Acquirer, { type: "session" }>, max: number, from: number, batches: LogBatch[]): Range[] {
    const { deliveryCountLimit: limit } = this.settings;
    const isExact = session.mode === "record_limit";
    const suspect = Math.max(2, Math.ceil(limit / 2));
    let left = Math.min(max, this.#room > 0 ? this.#room : this.#end - from);
    const last = Math.min(batches.at(-1)!.lastOffset, this.#room > 0 ? Infinity : this.#end - 1);
    for (const offset of offsetsOf(from, batches[0]!.firstOffset - 1)) this.#skip(offset, true);
    const groups: number[][] = [];
    for (let offset = batches[0]!.firstOffset; offset <= last && left > 0; offset++) {
      const { phase, batch } = this.at(offset);
      if (phase !== "waiting") continue;
      const taken: number[] = [];
      if (batch) {
        const all = offsetsOf(offset, last).filter(
          (at) => this.at(at).batch === batch && this.at(at).phase === "waiting",
        );
        const isSuspect = all.some((at) => this.at(at).count >= suspect);
        if (isSuspect && groups.length > 0) break;
        let reduced = -1;
        for (const at of all) {
          const { count } = this.at(at);
          const isLast = limit > 2 && count === limit - 1;
          if (isLast && taken.length > 0) break;
          if (count >= suspect && reduced < 0) reduced = Math.max(1, batch.size >> (count - suspect + 1));
          taken.push(at);
          if (isLast || taken.length === reduced || (isExact && taken.length === left)) break;
        }
        groups.push(taken);
        if (isSuspect) left = 0;
      } else {
        const wanted = offset + left - 1;
        const rounded =
          batches.find((log) => log.firstOffset <= wanted && wanted <= log.lastOffset)?.lastOffset ?? wanted;
        const fresh: number[][] = [[]];
        for (let at = offset; at <= Math.min(rounded, last) && this.#isUnread(at); at++) {
          const isEdge = !isExact && batches.some(({ firstOffset }) => firstOffset === at);
          if (isEdge && fresh.at(-1)!.length >= session.batchSize) fresh.push([]);
          fresh.at(-1)!.push(at);
        }
        for (const group of fresh) {
          const formed = { size: group.length };
          for (const at of group) this.#touch(at).batch = formed;
          groups.push(isExact ? group.slice(0, left) : group);
          taken.push(...groups.at(-1)!);
        }
      }
      for (const at of taken) this.#lock(at, session, this.at(at).count + 1, this.settings.lockDurationMs);
      left -= taken.length;
    }
    for (const { firstOffset, lastOffset } of batches.filter(({ kind }) => kind === "aborted"))
      for (const at of groups.flat()) if (firstOffset <= at && at <= lastOffset) this.at(at).phase = "complete";
    return groups.flatMap((group) => this.#ranges(group.filter((at) => this.at(at).phase === "in_flight")));
  }

  receive(lease: Extract<Acquirer, { type: "lease" }>, max: number, from: number, batches: LogBatch[]): Range[] {
    let left = Math.min(max, this.settings.recordLocksMax - this.inPhase("in_flight").length);
    const taken: number[] = [];
    let formed = { size: 0, end: -1 };
    for (const offset of offsetsOf(from, batches.at(-1)!.lastOffset)) {
      const cell = this.at(offset);
      if (cell.phase !== "waiting") continue;
      if (!batches.some((log) => log.kind === "data" && log.firstOffset <= offset && offset <= log.lastOffset)) {
        this.#skip(offset, !batches.some((log) => log.firstOffset <= offset && offset <= log.lastOffset));
        continue;
      }
      const isLast = cell.count > 0 && cell.count + 1 >= this.settings.deliveryCountLimit;
      if (left === 0 || (isLast && taken.length > 0)) break;
      if (!cell.batch) {
        if (formed.end !== offset) formed = { size: 0, end: offset };
        cell.batch = Object.assign(formed, { size: formed.size + 1, end: offset + 1 });
      }
      this.#lock(offset, lease, cell.count + 1, lease.lockMs ?? this.settings.lockDurationMs);
      taken.push(offset);
      left = isLast ? 0 : left - 1;
    }
    return this.#ranges(taken);
  }

  acknowledge(memberId: string, batches: [number, number, ...number[]][]): string | null {
    const steps: [number, number][] = [];
    for (const [first, last, ...types] of batches) {
      if (this.#isUnread(last)) {
        const follows = this.#hasOnlyRemovedBatches || offsetsOf(this.start, last).some((at) => !this.#isUnread(at));
        return follows || first < this.start ? "INVALID_REQUEST" : "INVALID_RECORD_STATE";
      }
      for (const offset of offsetsOf(Math.max(first, this.start), last)) {
        if (!this.heldBy(memberId).includes(offset)) return "INVALID_RECORD_STATE";
        steps.push([offset, types[offset - first] ?? types[0]!]);
      }
    }
    for (const [offset, type] of steps) {
      const cell = this.at(offset);
      if (type === RENEW) cell.untilMs = this.nowMs + this.settings.lockDurationMs;
      else if (type === RELEASE) this.retry(offset, true, null);
      else if (type === REJECT) this.#fail(cell);
      else cell.phase = "complete";
      if (type === REJECT) this.totals.failedAttempts += 1;
      if (type === ACCEPT) this.totals.accepted += 1;
    }
    return null;
  }

  heldBy(memberId: string): number[] {
    return this.inPhase("in_flight").filter((offset) => {
      const { holder } = this.at(offset);
      return holder?.type === "session" && holder.memberId === memberId;
    });
  }

  settle({ offset, leaseId, deliveryCount, action }: Settlement): string {
    const cell = this.at(offset);
    if (action.type === "reopen") throw new Error("the model does not cover reopening; reopen.test.ts does");
    if (action.type === "run_now") {
      if (cell.phase === "delayed" || this.#isUnread(offset))
        Object.assign(this.#touch(offset), { phase: "waiting", wasDelayed: true, batch: cell.batch ?? { size: 1 } });
      return cell.phase === "waiting" ? "ok" : cell.phase === "in_flight" ? "redelivered" : "completed";
    }
    if (cell.phase === "complete" || cell.phase === "archiving") {
      const { failedAt } = cell;
      const hasFailed = failedAt !== null;
      const isSame = { accept: !hasFailed, gap: !hasFailed, reject: hasFailed, release: failedAt === deliveryCount };
      return action.type !== "extend" && action.type !== "return" && isSame[action.type] ? "ok" : "completed";
    }
    if (cell.count > deliveryCount) return "redelivered";
    if (cell.holder && (cell.holder.type !== "lease" || cell.holder.leaseId !== leaseId)) return "redelivered";
    if (action.type === "extend" && cell.isReleased) return "completed";
    if (action.type === "return" && (cell.isReleased || cell.count < deliveryCount)) return "ok";
    // `retry` counts the release of a locked record.
    const isUncounted = cell.phase === "in_flight" ? action.type === "reject" : cell.count < deliveryCount;
    if (isUncounted && (action.type === "release" || action.type === "reject")) this.totals.failedAttempts += 1;
    const holder = cell.holder ?? { type: "lease", leaseId, worker: "", lockMs: null };
    Object.assign(this.#touch(offset), { holder, count: deliveryCount, batch: cell.batch ?? { size: 1 } });
    if (action.type === "release") this.retry(offset, true, action.delayMs);
    else if (action.type === "reject") this.#fail(cell);
    else if (action.type === "return")
      Object.assign(cell, { phase: "waiting", count: cell.count - 1, isReleased: true, wasDelayed: false });
    else if (action.type === "extend") this.#lock(offset, holder, deliveryCount, action.lockMs!);
    else cell.phase = "complete";
    if (action.type === "accept") this.totals.accepted += 1;
    return "ok";
  }

  retry(offset: number, isReleased: boolean, delayMs: number | null): void {
    const cell = this.at(offset);
    const { deliveryCountLimit, backoffMs, backoffMaxMs } = this.settings;
    if (cell.phase === "in_flight") this.totals.failedAttempts += 1;
    if (cell.count >= deliveryCountLimit) return this.#fail(cell);
    const waitMs = delayMs ?? Math.min(backoffMaxMs, backoffMs << (cell.count - 1));
    cell.wasDelayed = waitMs > 0;
    Object.assign(cell, { phase: waitMs > 0 ? "delayed" : "waiting", untilMs: this.nowMs + waitMs, isReleased });
  }

  pass(ms: number): void {
    this.nowMs += ms;
    for (const offset of this.inPhase("delayed"))
      if (this.at(offset).untilMs <= this.nowMs) this.at(offset).phase = "waiting";
    for (const offset of this.inPhase("in_flight"))
      if (this.at(offset).untilMs <= this.nowMs) this.retry(offset, false, null);
  }

  /** Ends every operation. */
  finish(logStart = this.#logStart): void {
    this.#logStart = logStart;
    if (!this.settings.hasDeadLetterTopic)
      for (const offset of this.inPhase("archiving")) this.at(offset).phase = "complete";
    this.#advance();
    const removed = [...this.inPhase("waiting", logStart), ...this.inPhase("delayed", logStart)];
    if (removed.length === 0) return;
    const hadBatches = this.#end > this.start;
    removed.push(...this.inPhase("in_flight", logStart).filter((offset) => this.at(offset).holder?.type === "session"));
    for (const offset of removed) {
      const cell = this.#touch(offset);
      cell.phase = "complete";
      if (cell.wasDelayed && this.settings.hasDeadLetterTopic) this.#fail(cell);
      else this.totals.lost += 1;
    }
    this.#advance();
    if (hadBatches && this.#end === this.start) this.#hasOnlyRemovedBatches = true;
  }

  get #room(): number {
    return this.settings.recordLocksMax - (this.#hasOnlyRemovedBatches ? 1 : this.#end - this.start);
  }

  #advance(): void {
    while (this.at(this.start).phase === "complete") this.start += 1;
  }

  #isUnread(offset: number): boolean {
    return this.at(offset).phase === "waiting" && !this.at(offset).batch;
  }

  #touch(offset: number): Cell {
    this.#end = Math.max(this.#end, offset + 1);
    return this.at(offset);
  }

  #skip(offset: number, isRemoved: boolean): void {
    if (this.at(offset).phase !== "waiting") return;
    this.#touch(offset).phase = "complete";
    if (isRemoved && this.at(offset).wasDelayed) this.totals.lost += 1;
  }

  #lock(offset: number, holder: Acquirer, count: number, lockMs: number): void {
    this.#hasOnlyRemovedBatches = false;
    Object.assign(this.#touch(offset), {
      phase: "in_flight",
      holder,
      count,
      isReleased: false,
      untilMs: this.nowMs + lockMs,
      wasDelayed: false,
    });
  }

  #fail(cell: Cell): void {
    this.totals.failed += 1;
    Object.assign(cell, { phase: "archiving", failedAt: cell.count });
  }

  #ranges(offsets: readonly number[]): Range[] {
    const ranges: Range[] = [];
    for (const offset of offsets) {
      const last = ranges.at(-1);
      const { count } = this.at(offset);
      if (last?.[1] === offset - 1 && last[2] === count) last[1] = offset;
      else ranges.push([offset, offset, count]);
    }
    return ranges;
  }
}
