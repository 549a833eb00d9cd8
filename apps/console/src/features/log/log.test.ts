import type { BatchesReply, BatchOutline, RecordOutline } from "@vitrine/api";
import { describe, expect, test } from "vitest";
import { LATEST, parseAnchors, withAnchor } from "./anchor.ts";
import { chooseGroups } from "./group-choice.ts";
import { connectorStart, placeFlags } from "./group-flags.ts";
import { KeyHues, keyLabel } from "./key-style.ts";
import { type Held, nextRead, pauseAfter, type Target, withReply } from "./read-plan.ts";
import { itemsOf, lookOf } from "./strip-items.ts";
import { capacityOf, CHARACTER_PX, layOut, positionOf } from "./strip-layout.ts";

function record(offset: number, key: string | null = "k"): RecordOutline {
  return { offset, timestamp: 0, key, key_bytes: 1, key_hash: 1, value_bytes: 1 };
}

function batch(offsets: readonly number[], rest: Partial<BatchOutline> = {}): BatchOutline {
  const records = offsets.map((offset) => record(offset));
  const span = { base_offset: offsets[0]!, last_offset: offsets.at(-1)!, record_count: offsets.length };
  const plain = { compression: "none", producer_id: null, transaction: null, marker: null } as const;
  return { ...span, ...plain, size_bytes: 100, records, ...rest };
}

function range(from: number, to: number, batches: BatchOutline[]): BatchesReply {
  return { topic: "t", partition: 0, log_start: 0, last_stable_offset: to, high_watermark: to, from, to, batches };
}

const offsets = (from: number, count: number) => Array.from({ length: count }, (_, at) => from + at);
const singles = (from: number, count: number) => offsets(from, count).map((offset) => batch([offset]));
const layoutOf = (reply: BatchesReply, widthPx: number, keep: "first" | "last" = "last") =>
  layOut(itemsOf(reply, 0), widthPx, keep, reply.to);

describe("items", () => {
  const reply = range(0, 12, [
    batch([2, 5]),
    batch([6], { transaction: "aborted" }),
    batch([7], { marker: "abort", records: [] }),
    batch([8], { transaction: "open" }),
    batch([9, 10], { records: null }),
  ]);
  const looks = (logStart: number) => itemsOf(reply, logStart).map((item) => `${item.from} ${lookOf(item)}`);

  test("offsets that the range does not list become gaps, also inside a batch", () => {
    expect(looks(0).join()).toBe("0 gap,2 record,3 gap,5 record,6 aborted,7 abort,8 open,9 unreadable,11 gap");
  });

  test("offsets that retention has deleted since the read are not drawn as compacted", () => {
    expect(looks(4).slice(0, 2)).toEqual(["4 gap", "5 record"]);
    expect(looks(20)).toEqual([]);
  });
});

describe("layout", () => {
  test("at any width, items stay inside without overlap, and one read fills the strip", () => {
    for (let widthPx = 120; widthPx < 2_500; widthPx += 37) {
      const count = capacityOf(widthPx);
      const reply = range(0, count, [batch(offsets(0, count))]);
      const [last, first] = [layoutOf(reply, widthPx), layoutOf(reply, widthPx, "first")];
      expect([last.isFull, last.to, first.from]).toEqual([true, count, 0]);
      expect([last.brackets[0]!.isCutLeft, first.brackets[0]!.isCutRight]).toEqual([true, true]);
      for (const { placed } of [last, first])
        expect(placed.every(({ x, width }, at) => x >= 0 && x + width <= (placed[at + 1]?.x ?? widthPx))).toBe(true);
    }
  });

  test("a gap of billions takes little room, and a position inside it is proportional", () => {
    const layout = layoutOf(range(0, 8e9 + 2, [batch([0]), batch([8e9 + 1])]), 300);
    const gap = layout.placed[1]!;
    expect(layout.placed).toHaveLength(3);
    expect(positionOf(layout, 4e9 + 1)).toBe(gap.x + gap.width / 2);
    expect([positionOf(layout, 8e9 + 2), positionOf(layout, 8e9 + 3)]).toEqual([layout.width, null]);
  });

  test("batch labels do not overlap, and a change of codec has priority", () => {
    const batches = singles(5e9, 20).with(1, batch([5e9 + 1], { compression: "zstd" }));
    const labelled = layoutOf(range(5e9, 5e9 + 20, batches), 900).brackets.filter(({ label }) => label !== null);
    expect(labelled[0]!.label).toBe("5,000,000,001 zstd");
    for (const [at, { x, label }] of labelled.entries())
      expect(x + label!.length * CHARACTER_PX).toBeLessThan(labelled[at + 1]?.x ?? Number.POSITIVE_INFINITY);
  });
});

describe("group flags", () => {
  const layout = layoutOf(range(100, 110, singles(100, 10)), 600);
  const strip = { widthPx: 600, marginPx: 0, logStart: 50, isFollowing: false };
  const groups = (...committed: number[]) => committed.map((at, n) => ({ group: `g${n}`, committed: at, lag: 0 }));

  test("a group is on the strip, beyond one of its ends, or below the log start", () => {
    const { flags } = placeFlags(groups(120, 105, 70, 20), layout, strip);
    expect(flags.map(({ side }) => side)).toEqual(["deleted", "earlier", "on", "later"]);
    expect(flags[0]!.note).toBe("missed 30");
    expect(placeFlags(groups(120), layout, { ...strip, isFollowing: true }).flags[0]!.side).toBe("on");
  });

  test("labels at one offset are spread out, and those that do not fit are counted", () => {
    const { flags, omitted } = placeFlags(groups(110, 110, 110, 110, 101), layout, { ...strip, widthPx: 100 });
    expect([flags.length, omitted.length, flags[0]!.committed]).toEqual([3, 2, 101]);
    expect(flags.every(({ left, width }, at) => left >= 0 && left + width <= (flags[at + 1]?.left ?? 100))).toBe(true);
  });

  test("each connector starts on its own label, and connectors do not cross", () => {
    const { flags } = placeFlags(groups(103, 102, 70, 102, 101, 70), layout, strip);
    const lines = flags.filter(({ side }) => side === "on");
    for (const [at, flag] of lines.entries()) {
      expect(connectorStart(flag)).toBeGreaterThan(flag.left);
      expect(connectorStart(flag)).toBeLessThan(flag.left + flag.width);
      expect(flag.x).toBeGreaterThanOrEqual(lines[at - 1]?.x ?? 0);
    }
  });

  test("a commit past the end is marked, also while the strip follows the log", () => {
    const ahead = [{ group: "g", committed: 500, lag: 0, isPastEnd: true }];
    for (const isFollowing of [true, false])
      expect(placeFlags(ahead, layout, { ...strip, isFollowing }).flags).toMatchObject([
        { side: "past-end", note: "past the end", x: layout.width },
      ]);
  });

  const stalled = { severity: "critical", title: "Stalled" } as const;

  test("a group with a problem keeps its label, in the order of offsets", () => {
    const all = [...groups(101, 102, 103), { group: "z", committed: 110, lag: 0, problem: stalled }];
    expect(placeFlags(all, layout, { ...strip, widthPx: 80 }).flags.map(({ group }) => group)).toEqual(["g0", "z"]);
  });

  test("groups with problems are drawn first, and groups without commits take no slot", () => {
    const {
      groups: drawn,
      watched,
      total,
    } = chooseGroups("a b c d e f g h i z".split(" "), new Map([["z", stalled]]), ["b"]);
    expect([drawn.join(""), watched.join(""), total]).toEqual(["zacdefgh", "zabcdefgh", 9]);
  });
});

describe("reads", () => {
  const target: Target = { anchor: LATEST, limit: 4, highWatermark: 4, lastStable: 4, revision: "" };
  const held: Held = { range: range(0, 4, singles(0, 4)), target, isOutdated: false };
  const append = { limit: 4, offset: 4 };

  test("an idle log is not read, a growing one from its end, and a compacted one again", () => {
    expect(nextRead(held, target)).toBeNull();
    expect(nextRead(held, { ...target, highWatermark: 6 })).toEqual(append);
    expect(nextRead(held, { ...target, revision: "compacted" })).toEqual({ limit: 4 });
  });

  test("a strip that was moved back ignores new records", () => {
    const moved: Target = { ...target, anchor: { kind: "until", offset: 4 } };
    expect(nextRead(held, moved)).toEqual({ limit: 4, until: 4 });
    expect(nextRead({ ...held, target: moved }, { ...moved, highWatermark: 99, lastStable: 99 })).toBeNull();
  });

  test("new batches push out old ones, and replace them if offsets were skipped", () => {
    expect(withReply(held, target, append, range(4, 6, singles(4, 2))).range).toEqual(range(2, 6, singles(2, 4)));
    const far = range(96, 100, singles(96, 4));
    expect(withReply(held, target, append, far).range).toEqual(far);
  });

  test("a marker makes the strip read its open transaction again", () => {
    const open = { ...held, range: range(3, 4, [batch([3], { transaction: "open" })]) };
    const ended = withReply(open, target, append, range(4, 5, [batch([4], { marker: "abort", records: [] })]));
    expect(nextRead(ended, target)).toEqual({ limit: 4 });
  });

  test("large batches slow the reads down", () => {
    expect(pauseAfter(append, range(4, 5, [batch([4], { size_bytes: 4_000_000 })]))).toBe(4_000);
  });
});

test("anchors survive the URL, and invalid ones are ignored", () => {
  const text = withAnchor("0:..120,x,1:..,3:99999999999999999..", 2, { kind: "from", offset: 9e9 });
  expect(text).toBe("0:..120,2:9000000000..");
  expect([...parseAnchors(withAnchor(text, 0, LATEST))]).toEqual([[2, { kind: "from", offset: 9e9 }]]);
});

test("a key's label is its distinctive part, and the first twelve keys have different hues", () => {
  const keys = ["alice", "user-17", "order12", "0e-77b4", "eu.paris", "A1", "東京都庁", "\u0000\u0001", null];
  expect(keys.map((key) => keyLabel(record(0, key))).join()).toBe("ali,17,12,7b4,par,A1,東京,#00,#00");
  expect(["", "日本語🔑", "🔑"].map((key) => keyLabel(record(0, key)))).toEqual(['""', "日本", "🔑"]);
  const hues = new KeyHues();
  expect(new Set([...offsets(0, 12), 0].map((hash) => hues.of(hash * 12))).size).toBe(12);
});
