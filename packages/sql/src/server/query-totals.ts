/** The counts of a persistent query's notices over all of its tasks, on whichever servers they run (XC25). */
import type { Admin } from "@vitrine/kafka-client";
import type { StreamsMetrics } from "@vitrine/streams";
import { committedTotals } from "@vitrine/streams/embedding";
import { RecentRead } from "./recent-read.ts";

type TaskTotals = Pick<StreamsMetrics["tasks"][number], "id" | "totals">;

export class QueryTotals {
  readonly #admin: Admin;
  readonly #groupId: string;
  readonly #recent = new RecentRead();
  #committed: readonly TaskTotals[] = [];

  constructor(admin: Admin, groupId: string) {
    this.#admin = admin;
    this.#groupId = groupId;
  }

  /** After a failure, the last known counts remain. */
  refresh(onRead: () => void): Promise<void> {
    return this.#recent.refresh(async () => {
      const offsets = await this.#admin.fetchOffsets(this.#groupId).catch(() => null);
      this.#committed = offsets?.map(committedTotals) ?? this.#committed;
      onRead();
    });
  }

  /** This server's tasks may be ahead of their commits. */
  sum(localTasks: readonly TaskTotals[]): Map<string, number> {
    const sums = new Map<string, number>();
    for (const reports of Map.groupBy([...this.#committed, ...localTasks], ({ id }) => id).values()) {
      const largest = new Map(reports.flatMap(({ totals = [] }) => totals).toSorted(([, a], [, b]) => a - b));
      for (const [name, count] of largest) sums.set(name, (sums.get(name) ?? 0) + count);
    }
    return sums;
  }
}
