/**
 * A key change is a delete and a create, usually in different partitions. The create may need values of the deleted
 * row, so the two are applied together, after everything that precedes either of them (IO46).
 */
import type { SinkRecord, TopicPartition } from "@vitrine/connect/plugin";
import { jsonOf } from "@vitrine/connect/plugin";
import type { RowChange } from "./row-change.ts";

export interface Planned {
  readonly record: SinkRecord;
  readonly change: RowChange;
}

export const partitionId = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

export const isKeyChange = ({ change }: Planned) => change.otherKey !== null && change.lsn !== null;

/** Identifies the `delete` or `write` half of the key change that `change` belongs to. */
function halfId({ type, table, keys, otherKey, lsn }: RowChange, half: RowChange["type"]): string {
  const oldKey = type === "delete" ? keys : otherKey!;
  return jsonOf([half, table, lsn, ...oldKey.map(({ value }) => value)]);
}

const ownId = ({ change }: Planned) => halfId(change, change.type);
const partnerId = ({ change }: Planned) => halfId(change, change.type === "delete" ? "write" : "delete");

/** Holds back each half whose partner cannot be applied yet, and everything behind it in its partition. */
export function splitAtUnpaired(planned: readonly Planned[]): { ready: readonly Planned[]; held: readonly Planned[] } {
  const halves = planned.filter(isKeyChange).map((one) => ({ one, id: ownId(one), partner: partnerId(one) }));
  /** By partition, the first offset that is held back. */
  const limits = new Map<string, number>();
  const isReady = ({ record: { original } }: Planned) =>
    original.offset < (limits.get(partitionId(original)) ?? Infinity);
  for (;;) {
    const ready = halves.filter(({ one }) => isReady(one));
    const ids = new Set(ready.map(({ id }) => id));
    const unpaired = ready.filter(({ partner }) => !ids.has(partner));
    if (unpaired.length === 0) break;
    for (const { one } of unpaired.toReversed())
      limits.set(partitionId(one.record.original), one.record.original.offset);
  }
  return { ready: planned.filter(isReady), held: planned.filter((one) => !isReady(one)) };
}

/** Merges the partitions by the source's log positions. Each partition keeps its own order. */
export function inSourceOrder(planned: readonly Planned[]): readonly Planned[] {
  const queues = [...Map.groupBy(planned, ({ record }) => partitionId(record.original)).values()];
  if (queues.length === 1 || planned.every(({ change }) => change.lsn === null)) return planned;
  for (const queue of queues) queue.reverse();
  const pending = new Set(planned.filter(isKeyChange).map(ownId));
  const rank = (queue: readonly Planned[]) => {
    const next = queue.at(-1);
    if (next === undefined) return Infinity;
    const waits = next.change.type === "write" && isKeyChange(next) && pending.has(partnerId(next));
    return waits ? Number.MAX_VALUE : (next.change.lsn ?? 0);
  };
  return planned.map(() => {
    const next = queues.reduce((best, queue) => (rank(queue) < rank(best) ? queue : best)).pop()!;
    if (isKeyChange(next)) pending.delete(ownId(next));
    return next;
  });
}
