/**
 * The writes of a latest store that are not in its records yet (PW1 to PW7). A state machine without a clock or I/O:
 * events only change the state, and `step` returns what to do.
 */
import { parseVersion } from "@vitrine/api";
import type { ConsumerRecord, Problem, ProducedRange } from "../browser-types.ts";
import { noConditionalWrites } from "../problem-error.ts";
import { checkEditable, type Json, writeError, writeProblem } from "./write-checks.ts";

/** High, because a page that writes without a pause can win many times in a row. */
const CONFLICTS_MAX = 1_000;
/**
 * The backoff has no timer: a retry is sent by the first step after it, usually when a record arrives. At any other
 * moment, a busy writer's next record is already on its way, and the retry would lose.
 */
const BACKOFF_STEP_MS = 50;
const BACKOFF_MAX_MS = 1_000;
/** As long as `produce()` waits for a connection. */
const WAIT_MS = 40_000;
/** The subscription may never deliver a conflict's record: it can have expired, or be outside the store's scope. */
const READ_AFTER_MS = 1_000;

export interface Write {
  /** Only an update has it. Null: leave the key alone. */
  readonly change?: (json: Json) => Json | null;
  /** The key's value after this write. */
  json: Json;
  readonly resolve: (json: Json) => void;
  readonly reject: (error: unknown) => void;
}

interface Queued extends Write {
  readonly startMs: number;
  conflicts: number;
  /** How many updates may share its record. Halved when their value is rejected, to find the one at fault. */
  sharersMax?: number;
  /** The argument of the last call of `change`, and its outcome. */
  call?: { readonly json: Json; wantsWrite?: boolean; thrown?: [unknown] };
  attempt?: Attempt | undefined;
  /** It was not sent within its call, so the user may have changed since. */
  isDeferred?: boolean;
  isSettled?: boolean;
}

/** One record, for a `set`, a `delete` or consecutive updates. */
export interface Attempt {
  readonly key: string;
  readonly writes: readonly Queued[];
  /** The condition: the key's version, or null for no value. */
  readonly version: string | null | undefined;
  phase: Phase;
  sinceMs: number;
}

export type Phase =
  | { readonly type: "sent" | "reading" }
  | { readonly type: "stored"; readonly ranges: readonly ProducedRange[] }
  | {
      readonly type: "rejected";
      readonly version: string | null | undefined;
      readonly retryAtMs: number;
      readonly error: unknown;
    }
  | { readonly type: "read"; readonly record: ConsumerRecord | undefined }
  | { readonly type: "failed"; readonly error: unknown };

export interface StoredState {
  readonly hasLoaded: boolean;
  readonly isCurrent: boolean;
  /** Why no more records will arrive. */
  readonly ended: Problem | null;
  get(key: string): ConsumerRecord | undefined;
  /** The key's last record in each partition, with tombstones. The first one counts. */
  recordsOf(key: string): readonly ConsumerRecord[];
  /** Whether the store has applied that record, or will never get it. */
  hasPassed(position: { readonly partition: number; readonly offset: number; readonly topicId?: string }): boolean;
}

export class PendingWrites {
  readonly #queues = new Map<string, Queued[]>();
  size = 0;

  /** Returns the attempt if it must be sent now. A set does not wait for a step, so that it follows earlier calls. */
  add(key: string, write: Write, nowMs: number): Attempt | undefined {
    const queue = this.#queues.get(key) ?? [];
    const queued: Queued = { ...write, startMs: nowMs, conflicts: 0 };
    queued.isDeferred = write.change !== undefined || !mayFollow(queue.at(-1), queued);
    queue.push(queued);
    this.#queues.set(key, queue);
    this.size++;
    return queued.isDeferred ? undefined : attemptOf(key, [queued], undefined, nowMs);
  }

  /** `jitter` is a random number in [0, 1). */
  onResult(attempt: Attempt, phase: Phase, nowMs: number, jitter = 0): void {
    const { writes } = attempt;
    const { change, startMs, conflicts } = writes[0]!;
    const error = phase.type === "failed" ? phase.error : {};
    const { problem } = error as { readonly problem?: Problem };
    const isUnwritten = problem?.side_effects === "none";
    if (isUnwritten && writes.length > 1 && [400, 413, 422].includes(problem.status))
      for (const write of writes) [write.attempt, write.sharersMax] = [undefined, Math.ceil(writes.length / 2)];
    const isRejected = isUnwritten && (problem.status === 412 || (problem.retriable && nowMs - startMs < WAIT_MS));
    const retryAtMs =
      nowMs + (change ? jitter * Math.min(BACKOFF_MAX_MS, BACKOFF_STEP_MS * (2 ** conflicts - 1)) : BACKOFF_MAX_MS);
    attempt.phase = isRejected ? { type: "rejected", version: problem.current_version, retryAtMs, error } : phase;
    attempt.sinceMs = nowMs;
  }

  /** By key: the value to show. */
  shown(stored: StoredState): Map<string, Json> {
    const shown = new Map<string, Json>();
    for (const [key, queue] of this.#queues) shown.set(key, apply(queue, stored.get(key), stored.hasLoaded));
    return shown;
  }

  /** Settles what it can. Returns the attempts to send, or in the phase `reading` those whose key to read. */
  step(stored: StoredState, nowMs: number): Attempt[] {
    const due: Attempt[] = [];
    for (const [key, queue] of this.#queues) {
      let previous: Queued | undefined;
      for (const [at, write] of queue.entries()) {
        if (write.isSettled) continue;
        if (!previous && !write.change) prepareResend(write, queue, nowMs);
        let { attempt } = write;
        const phase = attempt?.phase;
        const isFirst = previous === undefined;
        const isStored = phase?.type === "stored";
        const sinceMs = attempt && (isStored || stored.isCurrent) ? attempt.sinceMs : write.startMs;
        // While the store is current, an unsent write only waits for earlier ones, which have their own time limits.
        const isLate = nowMs - sinceMs >= WAIT_MS && (attempt !== undefined || !stored.isCurrent);
        if (phase?.type === "failed") this.#settle(write, [phase.error]);
        else if (isStored && isFirst && hasArrived(key, phase.ranges, stored))
          this.#settle(
            write,
            isHidden(key, write, phase.ranges, stored) ? [writeError(writeProblem("hidden", key), true)] : undefined,
          );
        else if (phase?.type !== "sent" && (stored.ended || isLate))
          this.#settle(write, [writeError(stored.ended ?? writeProblem("late", key), isStored)]);
        else if (stored.isCurrent && (write.change ? isFirst : !attempt && mayFollow(previous, write))) {
          attempt = write.change
            ? this.#update(key, queue.slice(at, at + (write.sharersMax ?? Infinity)), stored, nowMs)
            : attemptOf(key, [write], undefined, nowMs);
          if (attempt) due.push(attempt);
        }
        if (!write.isSettled) previous = write;
      }
      const unsettled = queue.filter(({ isSettled }) => !isSettled);
      if (unsettled.length > 0) this.#queues.set(key, unsettled);
      else this.#queues.delete(key);
    }
    return due;
  }

  /** Advances the updates at the head of a queue. */
  #update(key: string, queue: Queued[], stored: StoredState, nowMs: number): Attempt | undefined {
    const first = queue[0]!;
    const { attempt } = first;
    let record = stored.get(key);
    if (attempt?.phase.type === "read") record = attempt.phase.record;
    else if (attempt) {
      if (attempt.phase.type !== "rejected" || nowMs < attempt.phase.retryAtMs) return;
      const { version } = attempt.phase;
      const winner = parseVersion(version ?? "");
      const isKnown = (record?.version ?? null) === version || (winner && stored.hasPassed(winner));
      if (!isKnown || (record?.version ?? null) === attempt.version) {
        if (nowMs - attempt.sinceMs < READ_AFTER_MS) return;
        this.onResult(attempt, { type: "reading" }, nowMs);
        return attempt;
      }
    }
    const end = queue.findIndex(({ change }) => !change);
    const writes = (end < 0 ? queue : queue.slice(0, end)).filter((write) => {
      if (write.attempt && ++write.conflicts === CONFLICTS_MAX)
        this.#settle(write, [writeError(writeProblem("contended", key))]);
      write.attempt = undefined;
      return !write.isSettled;
    });
    try {
      // An `initial` from an older server has no versions, although this server may have them.
      const needsVersion = record && !record.version;
      if (needsVersion && attempt) throw writeError(noConditionalWrites());
      if (record) checkEditable(record);
      apply(writes, record, true);
      if (writes.some(({ call }) => call!.wantsWrite))
        return attemptOf(key, writes, record?.version ?? null, nowMs, needsVersion ? "reading" : "sent");
      for (const write of writes) this.#settle(write);
    } catch (error) {
      for (const write of writes) this.#settle(write, [error]);
    }
  }

  #settle(write: Queued, thrown = write.call?.thrown): void {
    write.isSettled = true;
    this.size--;
    if (thrown) write.reject(thrown[0]);
    else write.resolve(write.json);
  }
}

/** Only sets are pipelined: a delete goes to the partitions that have the key, and an update needs a version. */
function mayFollow(previous: Queued | undefined, write: Queued): boolean {
  const isSent = previous?.attempt !== undefined && previous.attempt.phase.type !== "rejected";
  return !previous || (isSent && [previous, write].every(({ change, json }) => !change && json));
}

/** Rejected sets become unsent again, unless a resend would overwrite a later set (PW5). */
function prepareResend({ attempt }: Queued, queue: readonly Queued[], nowMs: number): void {
  if (attempt?.phase.type !== "rejected") return;
  const isIn = (type: Phase["type"]) => (write: Queued) => !write.isSettled && write.attempt?.phase.type === type;
  if (queue.some(isIn("stored"))) attempt.phase = { type: "failed", error: attempt.phase.error };
  else if (nowMs >= attempt.phase.retryAtMs && !queue.some(isIn("sent")))
    for (const write of queue.filter(isIn("rejected"))) [write.attempt, write.isDeferred] = [undefined, true];
}

/** The server has already checked this for an update (GW6). */
function isHidden(
  key: string,
  { change, json }: Queued,
  ranges: readonly ProducedRange[],
  stored: StoredState,
): boolean {
  const [first, ...others] = stored.recordsOf(key);
  if (change || others.length === 0 || (json ?? null) === first!.text) return false;
  return ranges.every((range) =>
    others.some((one) => one.partition === range.partition && one.offset === range.lastOffset),
  );
}

function attemptOf(
  key: string,
  writes: readonly Queued[],
  version: Attempt["version"],
  sinceMs: number,
  type: "sent" | "reading" = "sent",
): Attempt {
  const attempt: Attempt = { key, writes, version, phase: { type }, sinceMs };
  for (const write of writes) write.attempt = attempt;
  return attempt;
}

function hasArrived(key: string, ranges: readonly ProducedRange[], stored: StoredState): boolean {
  return ranges.every(
    ({ partition, lastOffset: offset, version = "" }) =>
      stored.get(key)?.version === version || stored.hasPassed({ ...parseVersion(version), partition, offset }),
  );
}

/** The value after the writes. A sent update keeps its result, because the record may already be its own (PW2). */
function apply(writes: readonly Queued[], record: ConsumerRecord | undefined, isKnown: boolean): Json {
  let json = record && JSON.stringify(record.value);
  for (const write of writes) {
    const { change, attempt, call } = write;
    isKnown ||= !change || attempt !== undefined;
    if (!isKnown) continue;
    if (change && !attempt && (!call || call.json !== json)) {
      write.call = { json };
      write.json = json;
      try {
        const result = change(json);
        write.call.wantsWrite = result !== null;
        if (result !== null) write.json = result;
      } catch (error) {
        write.call.thrown = [error];
      }
    }
    json = write.json;
  }
  return json;
}
