/**
 * Checks the promises of one client for one key. Its writes, in call order, must explain exactly the client's records
 * in the log: no record is left over, and each result is what the call's function gives for a state that the key had
 * during the call.
 *
 * This is a search, because the log does not say which updates shared a record, and tombstones have no ids.
 */
import { type Books, type Call, CHANGES, describeCall, isSame, type Value } from "./books.ts";
import { describeHistory, type KeyHistory, type KeyState, versionOf, wasPossible } from "./key-history.ts";

/** For each call that wrote: the index of its record's state in the key's history. */
export type Placements = ReadonlyMap<Call, number>;

export interface Decision {
  readonly after: Value;
  readonly type: "writes" | "declines" | "throws";
}

/** The next `count` calls lead to the state at `index`. */
interface Step {
  readonly count: number;
  readonly index: number;
  readonly writers: readonly Call[];
}

export function decisionOf({ id, method, change }: Call, before: Value): Decision {
  if (change === undefined) return { type: "writes", after: method === "set" ? [id] : undefined };
  try {
    const result = CHANGES[change](id, before);
    return result === undefined ? { type: "declines", after: before } : { type: "writes", after: result ?? undefined };
  } catch {
    return { type: "throws", after: before };
  }
}

/** Returns the placements, or a description of the first call or record that nothing explains. */
export function explainWrites(client: string, calls: readonly Call[], history: KeyHistory): Placements | string {
  const writes = calls.filter(
    ({ method, outcome }) => method !== "read" && !(outcome?.type === "failed" && isCertainlyUnwritten(outcome)),
  );
  // A failed write counts as stored only if the log cannot be explained without it.
  const succeeded = writes.filter(({ outcome }) => outcome?.type !== "failed");
  const placements = searchPlacements(client, succeeded, history);
  return typeof placements === "string" ? searchPlacements(client, writes, history) : placements;
}

function searchPlacements(client: string, writes: readonly Call[], history: KeyHistory): Placements | string {
  const tried = new Set<string>();
  let furthest = { done: 0, index: 0 };

  const search = (done: number, index: number): Step[] | undefined => {
    if (tried.has(`${done} ${index}`)) return undefined;
    tried.add(`${done} ${index}`);
    if (done >= furthest.done) furthest = { done, index };
    const nextOwn = history.findIndex(({ record }, at) => at > index && record?.sender === client);
    if (done === writes.length) return nextOwn < 0 ? [] : undefined;
    for (const step of stepsOf(writes.slice(done), history, index, nextOwn)) {
      const rest = search(done + step.count, step.index);
      if (rest) return [step, ...rest];
    }
  };

  const steps = search(0, 0);
  if (steps) return new Map(steps.flatMap(({ writers, index }) => writers.map((call) => [call, index] as const)));
  const unexplained = writes.slice(furthest.done, furthest.done + 4).map((call) => `    ${describeCall(call)}`);
  return [
    `the log after state ${furthest.index} does not agree with the next writes of ${client}:`,
    ...(unexplained.length > 0 ? unexplained : ["    there are none, but it has another record"]),
    describeHistory(history, furthest.index),
  ].join("\n");
}

const isCertainlyUnwritten = ({ problem }: { problem: { side_effects?: string } }) => problem.side_effects === "none";

/** The ways in which the first of `calls` can have ended. `nextOwn` is the client's next record, or -1. */
function* stepsOf(calls: readonly Call[], history: KeyHistory, index: number, nextOwn: number): Generator<Step> {
  const call = calls[0]!;
  if (nextOwn >= 0) yield* stepsWithRecord(calls, history, index, nextOwn);
  if (call.outcome?.type === "failed") yield { count: 1, index, writers: [] };
  const unwrittenAt = history.findIndex((state, at) => {
    if (at < index || (nextOwn >= 0 && at >= nextOwn) || !wasPossible(state, call.calledAt, call.endedAt)) return false;
    const decision = decisionOf(call, state.value);
    return decision.type !== "writes" && agrees(call, decision, [state]);
  });
  if (unwrittenAt >= 0) yield { count: 1, index: unwrittenAt, writers: [] };
}

/**
 * Only a failed call can be stored after its end. `update` returns undefined both for a delete and for a decline on no
 * value, so without this, a decline could be taken for the writer of a tombstone that a later call made.
 */
function canHaveStored({ calledAt, endedAt, outcome }: Call, stored: KeyState): boolean {
  return stored.certainAt > calledAt && (stored.from < endedAt || outcome?.type === "failed");
}

function* stepsWithRecord(calls: readonly Call[], history: KeyHistory, index: number, own: number): Generator<Step> {
  const [call, stored] = [calls[0]!, history[own]!];
  if (call.change === undefined) {
    if (canHaveStored(call, stored) && isSame(decisionOf(call, undefined).after, stored.value))
      yield { count: 1, index: own, writers: [call] };
    return;
  }
  // An update follows the record before it. If that was deleted, the update may have come before or after the deletion.
  const bases = history[own - 1]!.record || own === 1 ? [own - 1] : [own - 1, own - 2];
  for (const base of bases.filter((at) => at >= index))
    // The longest first, so that an ambiguous call gets its earliest possible record.
    yield* [...sharersOf(calls, history[base]!, stored)].toReversed().map((step) => ({ ...step, index: own }));
}

/** The runs of updates that turn `base` into `stored`, each deciding on the result of the one before. */
function* sharersOf(calls: readonly Call[], base: KeyState, stored: KeyState): Generator<Omit<Step, "index">> {
  const writers: Call[] = [];
  let { value } = base;
  for (const [at, call] of calls.entries()) {
    const decision = decisionOf(call, value);
    const isInTime = wasPossible(base, call.calledAt, call.endedAt) && canHaveStored(call, stored);
    if (call.change === undefined || !isInTime || !agrees(call, decision, [base, stored])) return;
    value = decision.after;
    if (decision.type === "writes") writers.push(call);
    if (writers.length > 0 && isSame(value, stored.value)) yield { count: at + 1, writers: [...writers] };
  }
}

/** Whether an update's promise reported this decision. A version must be that of one of `states`, with that value. */
function agrees({ method, outcome }: Call, { type, after }: Decision, states: readonly KeyState[]): boolean {
  if (outcome?.type === "threw") return type === "throws" && isSame(outcome.seen, after);
  if (outcome?.type !== "resolved") return type === "writes";
  if (type === "throws" || !isSame(outcome.value, after)) return false;
  if (method === "update") return true;
  const hasVersion = (state: KeyState) => isSame(state.value, after) && versionOf(state) === outcome.version;
  return outcome.isWritten === (type === "writes") && (after ? states.some(hasVersion) : outcome.version === undefined);
}

export function faultOfRead(call: Call, history: KeyHistory): string | undefined {
  const { outcome, calledAt, endedAt } = call;
  if (call.method !== "read" || outcome?.type !== "resolved") return undefined;
  const isResult = (state: KeyState) => isSame(state.value, outcome.value) && versionOf(state) === outcome.version;
  if (history.some((state) => isResult(state) && wasPossible(state, calledAt, endedAt))) return undefined;
  const first = history.findIndex(({ until }) => until >= calledAt);
  return `the key did not have this value during ${describeCall(call)}\n${describeHistory(history, first)}`;
}

/** A stored write may fail only if its responses were lost until it gave up. Any other failure needs a cause too. */
export function faultOfFailure(call: Call, books: Books, placements: Placements): string | undefined {
  const { outcome, calledAt, endedAt } = call;
  if (outcome?.type !== "failed") return undefined;
  // One that has ended counts too, because the client needs a moment to notice that its connection is lost.
  const outages = books.outages.filter(({ client, from }) => client === call.client && from < endedAt);
  if (outages.some(({ isLong, until }) => isLong && until > calledAt)) return undefined;
  if (placements.has(call)) return `a stored write was reported as failed: ${describeCall(call)}`;
  const { status } = outcome.problem;
  if (call.change === "oversize" && status === 413) return undefined;
  // If the server rejects a resent record, a delayed first attempt can still be stored (WB2), so it is not repeated.
  // That concerns an oversized value, and the condition "no value", which unlike a version can hold again later.
  const wasResent = outages.length > 0 && !isCertainlyUnwritten(outcome);
  const sharers = books.calls.filter(
    (one) => one.client === call.client && one.key === call.key && one.calledAt <= calledAt && one.endedAt > calledAt,
  );
  const foundNoValue = sharers.some(({ inputs }) => inputs.includes(undefined));
  if (wasResent && (status === 413 || (status === 412 && foundNoValue))) return undefined;
  return `it failed without a cause: ${describeCall(call)}`;
}
