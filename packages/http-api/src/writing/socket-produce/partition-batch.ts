/** Sends a frame's writes for one partition in as few batches as its leader accepts (WP2). */
import { isRecordFailure, type NewRecord, type ProduceOutcome } from "@vitrine/kafka-client";
import type { WriteOutcome } from "../conditions/conditional-writer.ts";
import type { Condition } from "../conditions/write-condition.ts";

/** The records of one write for one partition. */
export interface Part {
  readonly records: readonly NewRecord[];
  readonly condition?: Condition | undefined;
  settle(outcome: WriteOutcome): void;
}

type Send = (records: readonly NewRecord[], sequence: number) => Promise<ProduceOutcome>;

export async function sendParts(all: readonly Part[], send: Send): Promise<void> {
  const batches = [all];
  let sequence = 0;
  for (let parts = batches.shift(); parts !== undefined; parts = batches.shift()) {
    const records = parts.flatMap((part) => part.records);
    const outcome = await send(records, sequence);
    if (outcome.ok) {
      sequence += records.length;
      let { firstOffset } = outcome;
      for (const part of parts) {
        part.settle({ ...outcome, firstOffset });
        firstOffset += part.records.length;
      }
    } else if (!isRecordFailure(outcome.failure)) {
      // The next sequence may be unknown, so the later batches fail too.
      for (const part of [parts, ...batches.splice(0)].flat()) part.settle({ ok: false, failure: outcome.failure });
    } else if (parts.length === 1) parts[0]!.settle(outcome);
    else {
      const others = failNamed(parts, outcome);
      const half = parts.length >> 1;
      if (others.length === parts.length) batches.unshift(parts.slice(0, half), parts.slice(half));
      else if (others.length > 0) batches.unshift(others);
    }
  }
}

/** Fails the parts with a record that the leader named, and returns the others. */
function failNamed(parts: readonly Part[], { invalidRecords = [] }: ProduceOutcome & { readonly ok: false }): Part[] {
  const failures = new Map(invalidRecords.map(({ index, failure }) => [index, failure]));
  let next = 0;
  return parts.filter((part) => {
    const own = part.records.flatMap((_, index) => {
      const failure = failures.get(next++);
      return failure === undefined ? [] : [{ index, failure }];
    });
    if (own.length > 0) part.settle({ ok: false, failure: own[0]!.failure, invalidRecords: own });
    return own.length === 0;
  });
}
