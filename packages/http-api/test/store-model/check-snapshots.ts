/** Checks what the stores of one client showed, against the log and the client's calls. */
import type { Entry } from "@vitrine/live-client/browser";
import {
  type Call,
  contentsOf,
  describeCall,
  describeValue,
  isSame,
  KEYS,
  type Sighting,
  type Tick,
  type Trail,
  type Value,
} from "./books.ts";
import { decisionOf, type Placements } from "./check-calls.ts";
import { describeHistory, type KeyHistory, type KeyState, versionOf } from "./key-history.ts";

/** One key, as one client wrote it. */
export interface KeyFacts {
  readonly key: string;
  readonly history: KeyHistory;
  /** In call order, without reads. */
  readonly writes: readonly Call[];
  readonly placements: Placements;
}

const pendingAt = (writes: readonly Call[], at: Tick) => writes.filter((one) => one.calledAt < at && at < one.endedAt);

export function isShownBy(state: KeyState, entry: Entry<Trail> | undefined): boolean {
  return isSame(state.value, entry?.value) && versionOf(state) === entry?.version;
}

/** The rules that concern a single snapshot. */
export function faultOfSnapshot({ store, at, snapshot, contents, selectedKeys }: Sighting): string | undefined {
  const { isCurrent, staleReason, status, isPending, values, entry } = snapshot;
  const faults = {
    "has changed since": contentsOf(snapshot) !== contents,
    "disagrees with its staleReason": isCurrent !== (staleReason === null),
    "is current before it has caught up": isCurrent && status !== "caught-up",
    "has an error": status === "error",
    "disagrees with its entries on isPending": isPending !== KEYS.some((key) => entry(key)?.isPending),
    "disagrees with its entries on a value": KEYS.some((key) => !isSame(values.get(key), entry(key)?.value)),
    "has a key outside its filter": KEYS.some((key) => entry(key) && !selectedKeys.includes(key)),
  };
  const fault = Object.entries(faults).find(([, holds]) => holds)?.[0];
  return fault && `the snapshot of ${store} at ${at} ${fault}: ${contents}`;
}

/**
 * Follows one key through the sightings of one store. `floor` is the oldest state that the store may still show: it
 * rises with each state that the store has shown, and with each write that has resolved.
 */
export function faultOfSequence(sightings: readonly Sighting[], facts: KeyFacts): string | undefined {
  const { key, history, writes, placements } = facts;
  let floor = 0;
  for (const [number, sighting] of sightings.entries()) {
    const { at, store, snapshot, listensSince, stableOffsets } = sighting;
    for (const [call, index] of placements) {
      // A store that begins to listen later starts from a load, which an open transaction can hold back.
      const mustShow = listensSince < call.calledAt || (call.store === store && call.method !== "tryUpdate");
      if (mustShow && call.endedAt < at && call.outcome?.type === "resolved") floor = Math.max(floor, index);
    }
    const entry = snapshot.entry(key);
    // The result of a load is older than its sighting, so the books cannot tell which writes were pending in it.
    if (stableOffsets && entry?.isPending) continue;
    if (stableOffsets) floor = lastReadableIndex(history, stableOffsets, at);
    const pending = pendingAt(writes, at);
    const isMatch = (state: KeyState) =>
      state.from < at && (entry?.isPending ? canLeadTo(state.value, pending, entry.value) : isShownBy(state, entry));
    // A store that joins a pending update shows the value that was sent, which may rest on an older state (PW2).
    const oldest = entry?.isPending && pending.some(({ calledAt }) => calledAt < listensSince) ? 0 : floor;
    let index = oldest;
    while (index < history.length && !isMatch(history[index]!)) index++;
    const isFound = index < history.length;
    if (isFound && !entry?.isPending) floor = index;
    if (isFound && (pending.length > 0 || !entry?.isPending)) continue;
    const fault = history.some(isMatch) ? `went back before state ${floor}` : "shows what was never committed";
    return [
      `${store} ${isFound ? "shows a write that is not pending" : fault}`,
      ...sightings.slice(Math.max(0, number - 1), number + 1).map((one) => describeSighting(one, key)),
      ...pending.map((call) => `    pending: ${describeCall(call)}`),
      describeHistory(history, Math.min(floor, ...(history.some(isMatch) ? [history.findLastIndex(isMatch)] : []))),
    ].join("\n");
  }
}

/** The last state whose record a load must have received, because it was neither behind a transaction nor deleted. */
function lastReadableIndex(history: KeyHistory, stableOffsets: readonly number[], loadedAt: Tick): number {
  const index = history.findLastIndex(({ record }) => record && record.offset < stableOffsets[record.partition]!);
  const next = history[index + 1];
  const wasDeleted = next !== undefined && !next.record && next.from < loadedAt;
  return index < 0 || wasDeleted ? 0 : index;
}

function describeSighting({ at, store, listensSince, snapshot }: Sighting, key: string): string {
  const listener = listensSince < Infinity ? `listening since ${listensSince}` : "no listener";
  const entry = JSON.stringify(snapshot.entry(key));
  return `    at ${at}, ${store}, ${listener}, ${snapshot.staleReason ?? "current"}: ${entry}`;
}

/** Whether the pending writes, applied in call order, turn `base` into `shown`. */
function canLeadTo(base: Value, pending: readonly Call[], shown: Value): boolean {
  // An update that waits for the key's value is not applied at all.
  if (isSame(base, shown)) return true;
  const ids = shown?.filter((id) => id.startsWith("w")) ?? [];
  if (new Set(ids).size < ids.length) return false;
  // A failed write leaves the stores a few microtasks before the books learn of it.
  const failed = pending.filter(({ outcome }) => outcome?.type === "failed");
  const remaining = failed.map(({ endedAt }) =>
    pending.filter((one) => !failed.includes(one) || one.endedAt > endedAt),
  );
  const apply = (calls: readonly Call[]) => calls.reduce((value, call) => decisionOf(call, value).after, base);
  // The oldest writes can be part of `base` already.
  return [pending, ...remaining].some((calls) => calls.some((_, first) => isSame(apply(calls.slice(first)), shown)));
}

/** `sightings` are those of a client's stores at one moment of rest. */
export function faultOfAgreement(sightings: readonly Sighting[], { key, writes }: KeyFacts): string | undefined {
  const listening = sightings.filter((one) => one.listensSince < Infinity && one.selectedKeys.includes(key));
  const { at } = sightings[0]!;
  const pending = pendingAt(writes, at);
  const entries = listening.map(({ snapshot }) => snapshot.entry(key));
  const describe = (fault: string) =>
    [
      `at ${at}, the stores ${fault}:`,
      ...listening.map((one) => describeSighting(one, key)),
      ...pending.map((call) => `    pending: ${describeCall(call)}`),
    ].join("\n");
  if (entries.some((entry) => (entry?.isPending ?? false) !== pending.length > 0))
    return describe("are wrong about isPending");
  // A set or delete fixes the value, whatever each store knows.
  if (pending.some(({ change }) => change === undefined)) {
    const expected = pending.reduce<Value>((value, call) => decisionOf(call, value).after, undefined);
    if (entries.some((entry) => !isSame(entry?.value, expected))) return describe(`lack ${describeValue(expected)}`);
  }
  const isLastPending = (entry: Entry<Trail> | undefined) => entry?.value?.at(-1) === pending.at(-1)?.id;
  if (
    pending.length > 0 &&
    entries.some(isLastPending) &&
    entries.some((one) => !isSame(one?.value, entries[0]?.value))
  )
    return describe("disagree on a pending value");
}
