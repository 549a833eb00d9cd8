/** The invariants after a successful move, checked only through what clients of both clusters can observe. */
import { expect } from "vitest";
import type { PartitionContent, Site, StoredModelRecord } from "./site.ts";

export const GROUPS = ["billing", "search", "audit"];

const SETTINGS = [
  "cleanup.policy",
  "retention.ms",
  "retention.bytes",
  "delete.retention.ms",
  "message.timestamp.type",
  "message.timestamp.before.max.ms",
];

/** Offsets that consumers have committed at the target, by `progressKey`. */
export type Progress = ReadonlyMap<string, number>;

export const progressKey = (group: string, partition: number) => `${group}/${partition}`;

const withoutOffset = (record: StoredModelRecord) => ({ ...record, offset: null });

function latestValues({ records }: PartitionContent) {
  const latest = new Map(records.map((record) => [record.key, withoutOffset(record)]));
  return new Map([...latest].filter(([key, { value }]) => key !== null && value !== null));
}

export async function expectSame(source: Site, target: Site, topic: string, progress: Progress = new Map()) {
  const [original, copy] = [(await source.describe(topic))!, await target.describe(topic)];
  expect(copy?.partitions).toBe(original.partitions);
  for (const name of SETTINGS) expect(copy!.settings[name], name).toBe(original.settings[name]);
  const isCompacted = original.settings["cleanup.policy"]!.includes("compact");
  for (let partition = 0; partition < original.partitions; partition++) {
    const [from, to] = [await source.read(topic, partition), await target.read(topic, partition)];
    if (isCompacted) expect(latestValues(to), `keys of partition ${partition}`).toEqual(latestValues(from));
    else expect(to.records.map(withoutOffset), `partition ${partition}`).toEqual(from.records.map(withoutOffset));
    const serials = to.records.flatMap(({ serial }) => serial ?? []);
    expect(serials, "no duplicates, in order").toEqual([...new Set(serials)].toSorted((a, b) => a - b));
    const sourceOffsets = new Map(from.records.map(({ serial, offset }) => [serial, offset]));
    const shared = to.records.filter(({ serial }) => sourceOffsets.has(serial));
    for (const group of GROUPS) {
      const position = await source.committed(group, topic, partition);
      if (position === null) continue;
      const resumesAt = await target.committed(group, topic, partition);
      const label = `${group} at offset ${position} of partition ${partition}, ${resumesAt} at the target`;
      expect(resumesAt ?? Infinity, label).toBeLessThanOrEqual(to.end);
      const floor = progress.get(progressKey(group, partition)) ?? 0;
      const unread = shared.filter(({ serial, offset }) => sourceOffsets.get(serial)! >= position && offset >= floor);
      expect(
        shared.filter(({ offset }) => offset >= resumesAt!),
        label,
      ).toEqual(unread);
    }
  }
}

export async function expectProgressKept(target: Site, topic: string, progress: Progress) {
  for (const [key, offset] of progress) {
    const [group = "", partition] = key.split("/");
    expect(await target.committed(group, topic, Number(partition)), key).toBeGreaterThanOrEqual(offset);
  }
}
