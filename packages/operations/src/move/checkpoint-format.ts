/** The text of the checkpoints that a move stores at the target. Pure. */
import { createHash } from "node:crypto";
import type { OffsetPair } from "./offset-map.ts";

/** The default of `offset.metadata.max.bytes`. */
const CHECKPOINT_LENGTH_MAX = 4_096;
const RADIX = 36;

const encode = (value: number) => value.toString(RADIX);
const decode = (digits = "0") => Number.parseInt(digits, RADIX);

/** How far one partition has been copied. */
export interface CopyCheckpoint {
  /** The last pair is where the copy continues. */
  readonly pairs: readonly OffsetPair[];
  /** How many records were about to be written after the last pair. */
  readonly pending: number;
  /**
   * Identifies the pending records, which are one batch. Checkpoints of version 0.1 lack it, and span several batches.
   */
  readonly batch?: { readonly sourceEnd: number; readonly lastFingerprint: string };
}

/** `PENDING[,SOURCE_END,FINGERPRINT]`, then each pair as its distance from the previous one. */
export function formatCopyCheckpoint({ pairs, pending, batch }: CopyCheckpoint): string {
  const steps = pairs.map(({ source, copy }, at) => {
    const before = pairs[at - 1] ?? { source: 0, copy: 0 };
    return `${encode(source - before.source)}:${encode(copy - before.copy)}`;
  });
  const identity = batch === undefined ? "" : `,${encode(batch.sourceEnd)},${batch.lastFingerprint}`;
  return [encode(pending) + identity, ...steps].join(" ");
}

export function parseCopyCheckpoint(text: string): CopyCheckpoint | null {
  if (!/^\w+(,\w+,[\w-]+)?( -?\w+:-?\w+)+$/.test(text)) return null;
  const [head = "", ...steps] = text.split(" ");
  const [pending, sourceEnd, lastFingerprint] = head.split(",");
  let last: OffsetPair = { source: 0, copy: 0 };
  const pairs = steps.map((step) => {
    const [source, copy] = step.split(":");
    last = { source: last.source + decode(source), copy: last.copy + decode(copy) };
    return last;
  });
  const batch = lastFingerprint === undefined ? {} : { batch: { sourceEnd: decode(sourceEnd), lastFingerprint } };
  return { pairs, pending: decode(pending), ...batch };
}

/** What the move last committed or kept for one group and partition. It reveals later commits by consumers. */
export interface GroupCheckpoint {
  readonly offset: number;
  /** The offset that the commit replaces. It still applies if the move stopped before the commit. -1: none. */
  readonly previous: number;
  /** The last offset that a consumer at the target committed. */
  readonly floor: number;
}

/** A short hash of the group id, which might not fit into a checkpoint. */
export const groupKey = (group: string) => createHash("sha256").update(group).digest().toString("base64url", 0, 6);

/** Drops the entries that do not fit. The offset of a group without an entry is only ever moved forward. */
export function formatGroupCheckpoints(checkpoints: ReadonlyMap<string, GroupCheckpoint>): string {
  const entries = [...checkpoints].map(([key, { offset, previous, floor }]) =>
    [key, encode(offset), encode(previous - offset), encode(floor)].join(","),
  );
  // Leaves room for the topic IDs.
  let length = 100;
  return entries.filter((entry) => (length += entry.length + 1) <= CHECKPOINT_LENGTH_MAX).join(" ");
}

export function parseGroupCheckpoints(text: string): Map<string, GroupCheckpoint> {
  const entries = text.split(" ").filter((entry) => entry !== "");
  return new Map(
    entries.map((entry) => {
      const [key = "", offset, previous, floor] = entry.split(",");
      return [key, { offset: decode(offset), previous: decode(offset) + decode(previous), floor: decode(floor) }];
    }),
  );
}

/** Each temporarily changed setting with the override that it had before; null: none. */
export type OriginalSettings = ReadonlyMap<string, string | null>;

export const formatOriginals = (originals: OriginalSettings) =>
  new URLSearchParams([...originals].map(([name, value]): [string, string] => [name, value ?? ""])).toString();

export const parseOriginals = (text: string): OriginalSettings =>
  new Map([...new URLSearchParams(text)].map(([name, value]) => [name, value === "" ? null : value]));
