/**
 * The pending writes of one key, from all stores of a client. It is a state machine without a clock or I/O, and follows
 * the table "States of a write" in SPEC.md: `onResponse` has the rows for a response, and `step` has the others.
 *
 * A write is first `queued`. It then becomes part of an attempt, which is one request. An attempt that stored nothing
 * returns its writes to the head of the queue, so a retry takes the same path as a first try.
 */
import { parseVersion } from "@vitrine/api";
import type { Problem, ProducedRange } from "../browser-types.ts";
import { userChanged } from "../problem-error.ts";
import { countUpdates, decideRecord, type Shown, shownAfter } from "./update-decisions.ts";
import { checkEditable, type Json, storeError, writeProblem } from "./write-checks.ts";
import {
  type Attempt,
  type AttemptState,
  isTryUpdate,
  type KeyState,
  type Origin,
  positionsOf,
  type Receipt,
  type Response,
  RULES_BY_CONDITION,
  WAIT_MS,
  type Write,
} from "./write-model.ts";

/** High, because a page that writes without a pause can win many times in a row. */
const CONFLICTS_MAX = 1_000;
/** A repeat has a later timestamp than the record that hid it, so only another such record hides it again. */
const HIDDEN_MAX = 3;
const CONFLICT_BACKOFF_STEP_MS = 50;
const BACKOFF_MAX_MS = 1_000;
/** The server rejected the value, and not the caller or the moment. */
const VALUE_STATUSES = [400, 413, 422];

type In<Name extends AttemptState["name"]> = Extract<AttemptState, { name: Name }>;

/** Hands a confirmed value to the stores that may lack its record. `origin` tells whether it is decoded. */
type OnReceipt = (receipt: Receipt, origin: Origin) => void;

export class KeyWrites<Store extends Origin> {
  /** The key's value with all pending writes applied. It changes only in `add`, `step` and `abandon`. */
  shown: Shown;
  readonly #key: string;
  readonly #onReceipt: OnReceipt;
  /** The store on whose value an update of this store builds. It is another one if that has a later record. */
  readonly #sourceOf: (origin: Store) => Origin;
  /** In call order, and before the queued writes. Only sets overlap, so any other attempt is alone. */
  #attempts: Attempt<Store>[] = [];
  #queued: Write<Store>[] = [];

  constructor(key: string, onReceipt: OnReceipt, sourceOf: (origin: Store) => Origin) {
    this.#key = key;
    this.#onReceipt = onReceipt;
    this.#sourceOf = sourceOf;
  }

  get isEmpty(): boolean {
    return this.#attempts.length + this.#queued.length === 0;
  }

  isInProgress(attempt: Attempt<Store>): boolean {
    return this.#attempts.includes(attempt);
  }

  /**
   * Returns an attempt that must be sent now. A set or delete that has nothing to wait for is sent within its call, in
   * any condition of the store, so that it keeps its place among the page's calls of `produce()`.
   */
  add(write: Write<Store>): Attempt<Store> | undefined {
    const before = this.isEmpty ? this.#baseOf(write) : this.shown;
    const isNext = this.#queued.length === 0 && this.#mayStart(write);
    const attempt = isNext && write.call.kind !== "update" ? this.#sendPlain(write, write.call.json, true) : undefined;
    if (!attempt) this.#queued.push(write);
    this.shown = shownAfter(write, before);
    return attempt;
  }

  /** `jitter` is a random number in [0, 1). */
  onResponse(attempt: Attempt<Store>, response: Response, nowMs: number, jitter: number): void {
    if (!this.isInProgress(attempt)) settleAbandoned(attempt, response);
    else if (response.type === "receipt") attempt.state = { name: "stored", ranges: response.ranges, sinceMs: nowMs };
    else if (response.type === "value") attempt.state = { name: "read", found: response.found };
    else if (attempt.state.name === "sent") this.#onRejected(attempt, response.error, nowMs, jitter);
    else this.#fail(attempt, response.error);
  }

  /** Makes every transition that is due. Returns the attempts that have just become `sent` or `reading`. */
  step(nowMs: number): Attempt<Store>[] {
    const before = new Set(this.#attempts);
    this.#failWaiting((write) => reasonToGiveUp(this.#key, write, nowMs));
    while (this.#advanceFirst(nowMs) || this.#startNext(nowMs));
    this.#updateShown();
    return this.#attempts.filter((attempt) => !before.has(attempt));
  }

  /** Removes the writes of an earlier user. The next user must not see them, wait for them, or have them sent. */
  abandon(isAbandoned: (write: Write<Store>) => boolean): void {
    this.#failWaiting((write) => (isAbandoned(write) ? userChanged() : undefined));
    for (const attempt of this.#attempts.filter(({ writes }) => writes.some(isAbandoned))) {
      this.#remove(attempt);
      if (attempt.state.name === "stored") resolveStored(attempt, attempt.state.ranges);
    }
    this.#updateShown();
  }

  #onRejected(attempt: Attempt<Store>, error: unknown, nowMs: number, jitter: number): void {
    const { writes } = attempt;
    const { problem } = error as { readonly problem?: Problem };
    const { losses, startMs } = writes[0]!;
    if (problem?.side_effects !== "none") {
      // The record may be in the log. Another attempt could apply an update twice, or undo a later write.
      this.#fail(attempt, error);
    } else if (problem.status === 412) {
      // The first retry is immediate, and then the limit of the random delay doubles, which spreads out a crowd.
      const delayMs = jitter * Math.min(BACKOFF_MAX_MS, CONFLICT_BACKOFF_STEP_MS * (2 ** losses - 1));
      for (const write of writes) {
        write.losses++;
        write.firstLossMs ??= nowMs;
      }
      const winnerVersion = problem.current_version;
      attempt.state = { name: "conflict", winnerVersion, sinceMs: nowMs, retryAtMs: nowMs + delayMs };
    } else if (problem.retriable && nowMs - startMs < WAIT_MS) {
      attempt.state = { name: "backoff", error, retryAtMs: nowMs + BACKOFF_MAX_MS };
    } else if (writes.length > 1 && VALUE_STATUSES.includes(problem.status)) {
      for (const write of writes) write.sharersMax = Math.ceil(writes.length / 2);
      this.#requeue(attempt);
    } else this.#fail(attempt, error);
  }

  /** Writes resolve in call order, so only the oldest attempt moves on. Returns whether it did. */
  #advanceFirst(nowMs: number): boolean {
    const attempt = this.#attempts[0];
    if (attempt === undefined) return false;
    const { state } = attempt;
    const { origin } = attempt.writes[0]!;
    if (state.name === "stored") return this.#afterStored(attempt, state, nowMs);
    if (state.name === "sent" || state.name === "reading") return false;
    if (state.name === "backoff") return this.#afterBackoff(attempt, state, nowMs);
    if (!maySend(attempt.writes[0]!, nowMs)) return false;
    if (state.name === "conflict") return this.#afterConflict(attempt, state, nowMs);
    // A page that is told "sold out" should not go on showing the last item.
    const position = parseVersion(state.found.version ?? "");
    if (position) this.#onReceipt({ ...state.found, positions: [position] }, origin);
    this.#requeue(attempt);
    this.#startUpdates(attempt.writes.length, state.found, true);
    return true;
  }

  #afterStored(attempt: Attempt<Store>, { ranges, sinceMs }: In<"stored">, nowMs: number): boolean {
    const write = attempt.writes[0]!;
    const { origin } = write;
    const positions = positionsOf(ranges);
    const hasArrived = positions.every((position) => origin.hasPassed(this.#key, position));
    if (!hasArrived && nowMs - sinceMs < ownRecordWaitMs(write)) return false;
    // If a later set is on its way, a repeat would overwrite it.
    if (hasArrived && this.#attempts.length === 1 && isHidden(attempt, ranges)) {
      if (++write.losses < HIDDEN_MAX) this.#requeue(attempt);
      else this.#fail(attempt, storeError(writeProblem("hidden", this.#key), true));
      return true;
    }
    const { json } = attempt.record!;
    this.#onReceipt({ json, version: json === undefined ? null : ranges[0]?.version, positions }, origin);
    this.#remove(attempt);
    resolveStored(attempt, ranges);
    return true;
  }

  /** Sets overlap, so later ones may have been sent meanwhile. A retry must not overtake any of them. */
  #afterBackoff(attempt: Attempt<Store>, { error, retryAtMs }: In<"backoff">, nowMs: number): boolean {
    const states = new Set(this.#attempts.map(({ state }) => state.name));
    if (states.has("stored")) this.#fail(attempt, error);
    else if (states.has("sent") || nowMs < retryAtMs || !maySend(attempt.writes[0]!, nowMs)) return false;
    else for (const rejected of this.#attempts.toReversed()) this.#requeue(rejected);
    return true;
  }

  #afterConflict(attempt: Attempt<Store>, conflict: In<"conflict">, nowMs: number): boolean {
    const { origin } = attempt.writes[0]!;
    if (nowMs < conflict.retryAtMs) return false;
    this.#failWaiting((write) => (hasLostTooOften(write, nowMs) ? writeProblem("contended", this.#key) : undefined));
    if (!this.isInProgress(attempt)) return true;
    const source = this.#sourceOf(origin);
    const version = source.stateOf(this.#key)?.version;
    const winner = parseVersion(conflict.winnerVersion ?? "");
    const hasWinner = version === conflict.winnerVersion || (winner !== null && source.hasPassed(this.#key, winner));
    // A store can pass the winner without getting it, and would then send the same version for ever.
    if (hasWinner && version !== undefined && version !== attempt.record!.ifVersion) this.#requeue(attempt);
    else if (nowMs - conflict.sinceMs < RULES_BY_CONDITION[origin.condition].winnerRecordMs) return false;
    else this.#attempts = [{ ...attempt, state: { name: "reading" } }];
    return true;
  }

  /** Returns whether a queued write could start. */
  #startNext(nowMs: number): boolean {
    const write = this.#queued[0];
    if (write === undefined || !this.#mayStart(write) || !maySend(write, nowMs)) return false;
    if (write.call.kind !== "update") this.#sendPlain(this.#queued.shift()!, write.call.json, false);
    else this.#startUpdates(countUpdates(this.#queued), this.#baseOf(write), false);
    return true;
  }

  /**
   * A set can follow sets that are on their way, because `produce()` keeps their order. An update needs the version of
   * the write before it, and a delete goes to the partitions that have the key, so both wait until they are first.
   */
  #mayStart({ call }: Write): boolean {
    const last = this.#attempts.at(-1);
    return !last || (call.kind === "set" && last.writes[0]!.call.kind === "set" && last.state.name !== "backoff");
  }

  #sendPlain(write: Write<Store>, json: Json, isImmediate: boolean): Attempt<Store> {
    const record = { json, ifVersion: undefined };
    this.#attempts.push({ key: this.#key, writes: [write], state: { name: "sent" }, record, isImmediate });
    return this.#attempts.at(-1)!;
  }

  /**
   * Decides the first `count` queued updates on `base`, which `isFromServer` says was read for them.
   *
   * The server checks the version of a record, so a decision to write may rest on an outdated value. Nothing checks a
   * decision to decline or throw: right after a deposit of 100 was acknowledged, the store may still have the balance
   * 0, and a payment would be declined. Such a decision is therefore final only on a value from the server.
   */
  #startUpdates(count: number, base: KeyState | undefined, isFromServer: boolean): void {
    const updates = this.#queued.slice(0, count);
    const obstacle = base && obstacleToUpdate(base);
    const record = base && !obstacle ? decideRecord(updates, base.json) : undefined;
    const key = this.#key;
    if (record?.writes && base!.version !== undefined) {
      const sent = { json: record.json, ifVersion: base!.version };
      const writes = this.#queued.splice(0, record.count);
      this.#attempts.push({ key, writes, state: { name: "sent" }, record: sent });
      return;
    }
    this.#queued.splice(0, count);
    if (!isFromServer) this.#attempts.push({ key, writes: updates, state: { name: "reading" } });
    else if (obstacle) for (const write of updates) write.reject(obstacle[0]);
    else if (record!.writes) for (const write of updates) write.reject(new TypeError(`key "${key}" has no version`));
    else for (const write of updates) settle(write, base!.version);
  }

  /** Fails the writes that have a reason, among those that have certainly stored nothing. */
  #failWaiting(reasonOf: (write: Write<Store>) => Problem | undefined): void {
    const remains = (write: Write<Store>) => {
      const reason = reasonOf(write);
      if (reason) write.reject(storeError(reason));
      return !reason;
    };
    for (const attempt of this.#attempts.filter(({ state }) => state.name !== "sent" && state.name !== "stored")) {
      const others = attempt.writes.filter(remains);
      if (others.length < attempt.writes.length) this.#requeue(attempt, others);
    }
    this.#queued = this.#queued.filter(remains);
  }

  /** An update that only declined in a failed record decided on a value that may not exist, so it starts again. */
  #fail(attempt: Attempt<Store>, error: unknown): void {
    const wasSent = attempt.state.name === "sent";
    const isUnaffected = ({ decision }: Write) => wasSent && decision?.writes === false;
    this.#requeue(attempt, attempt.writes.filter(isUnaffected));
    for (const write of attempt.writes) if (!isUnaffected(write)) write.reject(error);
  }

  #baseOf({ origin }: Write<Store>): KeyState | undefined {
    return this.#sourceOf(origin).stateOf(this.#key);
  }

  #requeue(attempt: Attempt<Store>, writes = attempt.writes): void {
    this.#remove(attempt);
    this.#queued.unshift(...writes);
  }

  #remove(attempt: Attempt<Store>): void {
    this.#attempts.splice(this.#attempts.indexOf(attempt), 1);
  }

  /**
   * An attempt shows the value that it sent. Its record can reach the store before the receipt does, and an increment
   * that was applied to the store's value would then count twice.
   */
  #updateShown(): void {
    const first = this.#attempts[0]?.writes[0] ?? this.#queued[0];
    // Finding the base means asking every store, which is wasted if a record replaces it.
    let shown: Shown = this.#attempts[0]?.record ?? (first && this.#baseOf(first));
    for (const { record, writes } of this.#attempts)
      if (record) shown = record;
      else for (const write of writes) shown = shownAfter(write, shown);
    for (const write of this.#queued) shown = shownAfter(write, shown);
    this.shown = shown;
  }
}

function maySend({ call, origin, startMs }: Write, nowMs: number): boolean {
  // The function of `update` may use the store's other keys, so it is not called before the store has loaded.
  if (call.kind === "update" && call.method === "update" && !origin.hasRecords) return false;
  return nowMs - startMs >= RULES_BY_CONDITION[origin.condition].holdMs;
}

/** `tryUpdate` does not promise a loaded store, so it never waits longer than in a current one. */
function ownRecordWaitMs({ call, origin }: Write): number {
  const { ownRecordMs } = RULES_BY_CONDITION[origin.condition];
  return isTryUpdate(call) ? Math.min(ownRecordMs, RULES_BY_CONDITION.current.ownRecordMs) : ownRecordMs;
}

/** While a write may be sent, it only waits for earlier ones, which have limits of their own. */
function reasonToGiveUp(key: string, write: Write, nowMs: number): Problem | undefined {
  if (write.origin.endedBy) return write.origin.endedBy;
  if (nowMs - write.startMs >= WAIT_MS && !maySend(write, nowMs)) return writeProblem("late", key);
}

/** A request waits for `tryUpdate`, and 1,000 conflicts with a faster writer can take a quarter of an hour. */
function hasLostTooOften({ call, losses, firstLossMs = Infinity }: Write, nowMs: number): boolean {
  return losses >= CONFLICTS_MAX || (isTryUpdate(call) && losses > 1 && nowMs - firstLossMs >= WAIT_MS);
}

function obstacleToUpdate({ record }: KeyState): readonly [unknown] | undefined {
  try {
    if (record) checkEditable(record);
  } catch (error) {
    return [error];
  }
}

/**
 * Whether a record in another partition has a later timestamp than a set or delete, and so still counts. The server
 * prevents that for a conditional write.
 */
function isHidden({ key, writes, record }: Attempt, ranges: readonly ProducedRange[]): boolean {
  const { call, origin } = writes[0]!;
  const [newest, ...older] = origin.recordsOf(key);
  if (call.kind === "update" || older.length === 0 || (record!.json ?? null) === newest!.text) return false;
  return ranges.every(({ partition, lastOffset }) =>
    older.some((one) => one.partition === partition && one.offset === lastOffset),
  );
}

/** An abandoned attempt is never repeated. If it was only reading, its writes have already failed or started again. */
function settleAbandoned(attempt: Attempt, response: Response): void {
  if (attempt.state.name !== "sent") return;
  if (response.type === "receipt") return resolveStored(attempt, response.ranges);
  const { error } = response as { readonly error: { readonly problem?: Problem } };
  const { side_effects: sideEffects, status, retriable } = error.problem ?? {};
  const wouldBeRepeated = sideEffects === "none" && (status === 412 || retriable);
  for (const write of attempt.writes) write.reject(wouldBeRepeated ? storeError(userChanged()) : error);
}

/** The record has the value of the last write. Any other that needs a version declined on the value before it. */
function resolveStored({ writes, record }: Attempt, ranges: readonly ProducedRange[]): void {
  for (const write of writes) settle(write, write === writes.at(-1) ? ranges[0]?.version : record!.ifVersion);
}

function settle({ call, decision, resolve, reject }: Write, version: string | null | undefined): void {
  if (decision?.thrown) return reject(decision.thrown[0]);
  const json = call.kind === "update" ? decision!.after : call.json;
  resolve({ isWritten: decision?.writes ?? true, json, version: (json !== undefined && version) || undefined });
}
