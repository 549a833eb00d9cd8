/**
 * Sends a frame's writes for one partition if some have a condition (WP8). A resent frame must form the same batches,
 * although other conditions fail by then. So a rejected batch is always halved, whichever records the leader names.
 */
import { type Delivery, isRecordFailure, type NewRecord, type ProduceOutcome } from "@vitrine/kafka-client";
import { probeOf } from "../conditions/condition-plan.ts";
import { type ConditionalWriter, isConditionFailure, type WriteOutcome } from "../conditions/conditional-writer.ts";
import { type Part, sendParts } from "./partition-batch.ts";

export interface PartitionSender {
  /** With the time that the frame has left. */
  readonly delivery: () => Delivery;
  /** Each `path` has its own producer id. It has one digit for each halving. */
  readonly send: (
    to: Delivery,
    records: readonly NewRecord[],
    sequence: number,
    path?: string,
  ) => Promise<ProduceOutcome>;
}

export const hasCondition = (part: Part) => part.condition !== undefined;
const isRejection = (outcome: ProduceOutcome & { ok: false }) =>
  isConditionFailure(outcome) || isRecordFailure(outcome.failure);
const writesOf = (parts: readonly Part[]) =>
  parts.map((part) => ({ record: part.records[0]!, condition: part.condition! }));

function halvesOf(parts: readonly Part[]): Part[][] {
  return parts.length === 1 ? [] : [parts.slice(0, parts.length >> 1), parts.slice(parts.length >> 1)];
}

export async function sendConditionalParts(
  all: readonly Part[],
  { delivery, send }: PartitionSender,
  { writer, isIdempotent, isResent }: { writer: ConditionalWriter; isIdempotent: boolean; isResent: boolean },
): Promise<void> {
  const results = new Map<Part, WriteOutcome>();
  const isOpen = (part: Part) => {
    const result = results.get(part);
    return hasCondition(part) && (result === undefined || (!result.ok && result.failure.sideEffects === "none"));
  };

  async function write(parts: readonly Part[], path: string): Promise<void> {
    if (!parts.some(hasCondition)) return sendParts(parts, (...batch) => send(delivery(), ...batch, path));
    if (parts.every(isOpen)) {
      const batch = { delivery: delivery(), writes: writesOf(parts), isIdempotent };
      const outcomes = await writer.write({ ...batch, send: (to, records) => send(to, records, 0, path) });
      const first = outcomes[0]!;
      parts.forEach((part, at) => results.set(part, outcomes[at] ?? first));
      if (first.ok || !isRejection(first)) return;
      const lost = first.invalidRecords?.filter(({ failure }) => failure.reason?.kind === "mismatch") ?? [];
      if (parts.length > 1 && lost.length === parts.length) {
        // Nothing is left to write in order, so the halves are checked all at once.
        for (const { index, failure } of lost) results.set(parts[index]!, { ok: false, failure });
        return isIdempotent ? findStored(parts, path) : undefined;
      }
    }
    for (const [digit, half] of halvesOf(parts).entries()) await write(half, path + digit);
  }

  async function findStored(parts: readonly Part[], path: string): Promise<void> {
    if (parts.every(isOpen)) {
      const outcome = await send(delivery(), probeOf(delivery().topic, writesOf(parts)), 0, path);
      if (outcome.ok)
        parts.forEach((part, at) => results.set(part, { ...outcome, firstOffset: outcome.firstOffset + at }));
      else if (!isRejection(outcome))
        for (const part of parts)
          results.set(part, { ok: false, failure: { ...outcome.failure, sideEffects: "possible" } });
    }
    await Promise.all(halvesOf(parts).map((half, digit) => findStored(half, path + digit)));
  }

  // A rejected batch may be accepted now, if the keys that its halves created have been deleted since.
  if (isResent && all.some(({ condition }) => condition === "no-value")) await findStored(all, "");
  await write(all, "");
  // The first attempt may still have been running, and stored a batch after it was rejected here.
  if (isResent) await findStored(all, "");
  for (const [part, outcome] of results) part.settle(outcome);
}
