import { expect, test } from "vitest";
import { CHECKPOINT_PAIRS_MAX } from "./copy-partition.ts";
import {
  formatCopyCheckpoint,
  formatGroupCheckpoints,
  groupKey,
  parseCopyCheckpoint,
  parseGroupCheckpoints,
} from "./checkpoint-format.ts";

const TOPIC_IDS_LENGTH = 46;
const pairs = [
  { source: 100, copy: 0 },
  { source: 250, copy: 150 },
  { source: 9_000_000_000_251, copy: 150 },
];
const batch = { sourceEnd: 9_000_000_000_400, lastFingerprint: "Ab-_0123456789cd" };

test("a copy checkpoint round-trips, and other text is rejected", () => {
  expect(parseCopyCheckpoint(formatCopyCheckpoint({ pairs, pending: 50, batch }))).toEqual({
    pairs,
    pending: 50,
    batch,
  });
  expect(parseCopyCheckpoint(formatCopyCheckpoint({ pairs, pending: 0 }))).toEqual({ pairs, pending: 0 });
  for (const text of ["", "0", "0 1", "some words"]) expect(parseCopyCheckpoint(text)).toBeNull();
});

test("a checkpoint with the largest offsets fits into the metadata of a committed offset", () => {
  const far = Array.from({ length: CHECKPOINT_PAIRS_MAX }, (_, at) => ({
    source: 2 ** 52 + at * 2 ** 45,
    copy: at * 2 ** 45,
  }));
  expect(formatCopyCheckpoint({ pairs: far, pending: 2 ** 30, batch }).length).toBeLessThan(4_096 - TOPIC_IDS_LENGTH);
});

test("group checkpoints keep the entries that fit", () => {
  const entries = Array.from({ length: 1_000 }, (_, at) => {
    return [groupKey(`group ${at}`), { offset: 1e9 + at, previous: at === 0 ? -1 : 1e9, floor: at }] as const;
  });
  const text = formatGroupCheckpoints(new Map(entries));
  expect(text.length).toBeLessThan(4_096 - TOPIC_IDS_LENGTH);
  const retained = [...parseGroupCheckpoints(text)];
  expect(retained.length).toBeGreaterThan(150);
  expect(retained).toEqual(entries.slice(0, retained.length));
});
