import { expect, test } from "vitest";
import { NOTED_PAIRS_MAX } from "./copy-partition.ts";
import { formatCopyNote, formatGroupNotes, groupKey, parseCopyNote, parseGroupNotes } from "./note-format.ts";

const TOPIC_IDS_LENGTH = 46;
const pairs = [
  { source: 100, copy: 0 },
  { source: 250, copy: 150 },
  { source: 9_000_000_000_251, copy: 150 },
];
const batch = { sourceEnd: 9_000_000_000_400, lastFingerprint: "Ab-_0123456789cd" };

test("a copy note is read as it was written, and other text is not a note", () => {
  expect(parseCopyNote(formatCopyNote({ pairs, pending: 50, batch }))).toEqual({ pairs, pending: 50, batch });
  expect(parseCopyNote(formatCopyNote({ pairs, pending: 0 }))).toEqual({ pairs, pending: 0 });
  for (const text of ["", "0", "0 1", "some words"]) expect(parseCopyNote(text)).toBeNull();
});

test("a note with the largest offsets fits into the metadata of a committed offset", () => {
  const far = Array.from({ length: NOTED_PAIRS_MAX }, (_, at) => ({
    source: 2 ** 52 + at * 2 ** 45,
    copy: at * 2 ** 45,
  }));
  expect(formatCopyNote({ pairs: far, pending: 2 ** 30, batch }).length).toBeLessThan(4_096 - TOPIC_IDS_LENGTH);
});

test("group notes keep the entries that fit", () => {
  const entries = Array.from({ length: 1_000 }, (_, at) => {
    return [groupKey(`group ${at}`), { offset: 1e9 + at, previous: at === 0 ? -1 : 1e9, floor: at }] as const;
  });
  const text = formatGroupNotes(new Map(entries));
  expect(text.length).toBeLessThan(4_096 - TOPIC_IDS_LENGTH);
  const kept = [...parseGroupNotes(text)];
  expect(kept.length).toBeGreaterThan(150);
  expect(kept).toEqual(entries.slice(0, kept.length));
});
