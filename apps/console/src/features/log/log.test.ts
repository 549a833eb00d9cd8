import { type BatchOutline, type LogOutline, maskOf, partitionColumns, type RecordOutline } from "@vitrine/api";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { parseSearch } from "../../url/search.ts";
import { LATEST, parseAnchors, withAnchor } from "./anchor.ts";
import { KeyHues, keyLabel } from "./key-style.ts";
import { itemsOf, lookOf } from "./log-items.ts";
import { byAttention, expandedPartitions } from "./partition-choice.ts";

function record(offset: number, key: string | null = "k"): RecordOutline {
  return { offset, timestamp: 0, key, key_bytes: 1, key_hash: 1, value_bytes: 1 };
}

function batch(offsets: readonly number[], rest: Partial<BatchOutline> = {}): BatchOutline {
  const records = offsets.map((offset) => record(offset));
  const span = { base_offset: offsets[0]!, last_offset: offsets.at(-1)!, record_count: offsets.length };
  const plain = { compression: "none", producer_id: null, transaction: null, marker: null } as const;
  return { ...span, ...plain, size_bytes: 100, records, ...rest };
}

const range = (from: number, to: number, batches: BatchOutline[]): LogOutline => ({ from, to, batches });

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

  test("offsets that retention has deleted are not drawn as compacted", () => {
    expect(looks(4).slice(0, 2)).toEqual(["4 gap", "5 record"]);
    expect(looks(20)).toEqual([]);
  });
});

describe("many partitions", () => {
  test.each([
    ["open=2", 3, [0, 1, 2]],
    ["", 20, []],
    ["open=14,3,14,20,x", 20, [14, 3]],
    ["open=1,2,3,4,5,6,7", 20, [1, 2, 3, 4, 5, 6]],
    ["record=9:120&log=2:..88", 20, [9, 2]],
    ["open=none&record=14:0", 20, []],
  ])("PV13: ?%s of %d partitions expands %j", (query, count, expected) => {
    expect(expandedPartitions(parseSearch(`?${query}`), count)).toEqual(expected);
  });

  function row(p: number, { leader = 1, isr = [1, 2, 3], rate = 0 }) {
    const replicas = [1, 2, 3];
    const positions = { log_start: 0, hw: 0, lso: 0, leo: [0, 0, 0], durable: [0, 0, 0], size: 0, in_bytes: 0 };
    const rest = { epoch: 0, elr: 0, partition_epoch: 0, min_isr: 2, adding: 0, positions_epoch: 0, topic: "t" };
    const state = { p, leader, replicas, isr: maskOf(isr, replicas), in_msgs: rate, in_offsets: rate };
    return partitionColumns.row({ ...positions, ...rest, ...state });
  }

  test("PV14: unhealthy partitions come first, then busy ones, and similar rates keep their order", () => {
    const rows = [
      row(0, {}),
      row(1, { rate: 90 }),
      row(2, { rate: 110 }),
      row(3, { rate: 9_000 }),
      row(4, { isr: [1, 2] }),
      row(5, { isr: [1] }),
      row(6, { leader: -1 }),
      row(7, { leader: 4 }),
      row(8, { rate: 0.1 }),
      row(9, { leader: 2, isr: [2, 3] }),
      row(10, {}),
    ];
    expect(byAttention(rows.toReversed(), new Set([4]), new Set([10]))).toEqual([6, 7, 5, 10, 9, 4, 3, 1, 2, 8, 0]);
  });
});

test("anchors survive the URL, and invalid ones are ignored", () => {
  const text = withAnchor("0:..120,x,1:..,3:99999999999999999..", 2, { kind: "from", offset: 9e9 });
  expect(text).toBe("0:..120,2:9000000000..");
  expect([...parseAnchors(withAnchor(text, 0, LATEST))]).toEqual([[2, { kind: "from", offset: 9e9 }]]);
});

test("a key's label is its distinctive part, and the first twelve keys have different hues", () => {
  const labels = (...keys: (string | null)[]) => keys.map((key) => keyLabel(record(0, key))).join(" ");
  expect(labels("alice", "user-17", "order12", "sku7", "0e-77b4", "eu.paris", "A1")).toBe("ali u17 o12 s7 …b4 par A1");
  expect(labels("7", "32", "1234", "", "東京都庁", "日本語🔑", "🔑", "\u0000")).toBe(
    '"7" "32" …34 "" 東京 日本 🔑 x00',
  );
  const hues = new KeyHues();
  expect(new Set(Array.from({ length: 13 }, (_, at) => hues.of((at % 12) * 12))).size).toBe(12);
});

test("PV12: no key's label looks like an offset", async () => {
  const key = fc.string({ unit: fc.constantFrom("0", "3", "7", "a", "é", "-", " ", ",", "."), maxLength: 8 });
  await fc.assert(fc.property(key, (text) => !/^\d[\d,]*$/.test(keyLabel(record(0, text)))));
});
