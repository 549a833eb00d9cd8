/** Counts the situations that a run has reached. A model test that reaches none of them would pass as well. */
import { type Books, type Call, isSame, KEYS, type Sighting } from "./books.ts";
import { decisionOf } from "./check-calls.ts";
import type { KeyState } from "./key-history.ts";

/** A call with the state that it wrote, if it did, and the one before that. */
export interface PlacedCall {
  readonly call: Call;
  readonly stored: KeyState | undefined;
  readonly before: KeyState | undefined;
}

const firstDecisionOf = (call: Call) => call.inputs.length > 0 && decisionOf(call, call.inputs[0]).type;
const sideEffectsOf = ({ outcome }: Call) => outcome?.type === "failed" && outcome.problem.side_effects;

const OF_CALLS = {
  call: () => true,
  "conflict with another writer": ({ call, stored, before }) =>
    stored && firstDecisionOf(call) === "writes" && before?.record?.sender !== call.client && call.inputs.length > 1,
  "decline on a stale value": ({ call, stored }) => stored && firstDecisionOf(call) === "declines",
  "throw on a stale value": ({ call, stored }) => stored && firstDecisionOf(call) === "throws",
  "confirmed decline": ({ call: { outcome } }) => outcome?.type === "resolved" && outcome.isWritten === false,
  "confirmed throw": ({ call }) => call.outcome?.type === "threw",
  "deleting update": ({ call, stored }) => stored && call.change === "release",
  "shared record": ({ call, stored }) => call.change && stored?.value && stored.value.at(-1) !== call.id,
  "update of a cleared key": ({ call, before }) => call.change && before && !before.record && before.from > 0,
  "rejected write": ({ call }) => sideEffectsOf(call) === "none",
  "stored write that gave up": ({ call, stored }) => stored && sideEffectsOf(call),
  "lost response": ({ call, stored }, { outages }) =>
    stored &&
    outages.some(
      ({ client, from, until }) => client === call.client && from < stored.certainAt && stored.certainAt < until,
    ),
  "write behind a transaction": ({ call, stored }, { transactions }) =>
    transactions.some(
      ({ records, until }) =>
        call.endedAt < until &&
        records.some(
          ({ partition, offset }) => partition === stored?.record!.partition && offset < stored.record.offset,
        ),
    ),
  "writes of a key through two stores": ({ call }, { calls }) =>
    calls.some(
      ({ client, key, store, calledAt, endedAt }) =>
        isSame([client, key], [call.client, call.key]) &&
        store !== call.store &&
        calledAt < call.calledAt &&
        call.calledAt < endedAt,
    ),
} satisfies Record<string, (placed: PlacedCall, books: Books) => unknown>;

const OF_SIGHTINGS = {
  snapshot: () => true,
  // A receipt has a version but no sender, and so has the record of a Kafka producer.
  "receipt in place of a record": ({ snapshot: { entry } }, { calls }) =>
    KEYS.map(entry).some((one) => one?.version && !one.sender && calls.some(({ id }) => id === one.value?.at(-1))),
  "store with initial": ({ store, snapshot }) => store.includes("initial") && snapshot.isCurrent,
  load: ({ stableOffsets }) => stableOffsets,
  "stale: disconnected": ({ snapshot }) => snapshot.staleReason === "disconnected",
  "stale: transaction": ({ snapshot }) => snapshot.staleReason === "transaction",
  "stale: lagging": ({ snapshot }) => snapshot.staleReason === "lagging",
} satisfies Record<string, (sighting: Sighting, books: Books) => unknown>;

export type Situation = keyof typeof OF_CALLS | keyof typeof OF_SIGHTINGS;

export const SITUATIONS = [...Object.keys(OF_CALLS), ...Object.keys(OF_SIGHTINGS)] as Situation[];

/** Has a situation once for each time that it occurred. `sightings` must have each snapshot once. */
export function situationsOf(calls: readonly PlacedCall[], sightings: readonly Sighting[], books: Books): Situation[] {
  const find = <Item>(items: readonly Item[], tests: Record<string, (item: Item, books: Books) => unknown>) =>
    Object.entries(tests).flatMap(([name, holds]) =>
      items.filter((item) => holds(item, books)).map(() => name as Situation),
    );
  return [...find(calls, OF_CALLS), ...find(sightings, OF_SIGHTINGS)];
}
