/** Stores the locks that a leader granted just before it lost its partition (SH41). */
import { isProblem } from "@vitrine/api";
import type { ShareFetchResponsePartitionData } from "@vitrine/protocol/types";
import type { Settled } from "./settler.ts";

type Ranges = ShareFetchResponsePartitionData["acquiredRecords"];

/** Extends each lock at the current leader. Returns the records, except those that the lease is known to have lost. */
export async function confirmLocks(
  ranges: Ranges,
  extend: (offset: number, deliveryCount: number) => Promise<Settled>,
): Promise<Ranges> {
  const confirmations = ranges.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
    Array.from({ length: lastOffset - firstOffset + 1 }, async (_, index) => {
      const offset = firstOffset + index;
      const settled = await extend(offset, deliveryCount);
      const isLost =
        "problem" in settled && isProblem(settled.problem, "job-redelivered", "job-completed", "stale-receipt");
      return isLost ? [] : [{ firstOffset: offset, lastOffset: offset, deliveryCount }];
    }),
  );
  return (await Promise.all(confirmations)).flat();
}
