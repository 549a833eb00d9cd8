import type { Position } from "@vitrine/core";
import { expect, test } from "vitest";
import { encodeCompactCursor, decodeCompactCursor } from "./compact-cursor.ts";

test("a compact cursor round-trips", () => {
  const cursor = new Map<number, Position>([
    [0, { offset: 1042, epoch: 7 }],
    [1, { offset: 5, epoch: 7, topic: "dW5kX2" }],
    [2, { offset: 6, epoch: 7, topic: "aW5kX2" }],
    [999_999_999, { offset: Number.MAX_SAFE_INTEGER, epoch: -1 }],
    [2_147_483_647, { offset: 0, epoch: 2_147_483_647 }],
  ]);
  expect(decodeCompactCursor(encodeCompactCursor(cursor))).toEqual(cursor);
});

test.each([
  ["a partition", 2_147_483_648, 7],
  ["an epoch", 0, 2_147_483_648],
])("%s outside the protocol's range makes a cursor invalid", (_what, partition, epoch) => {
  expect(decodeCompactCursor(encodeCompactCursor(new Map([[partition, { offset: 1, epoch }]])))).toBeNull();
});

test.each(["b:", "b:!", "b:gA", "0:1", "b:AAA~", "b:AAAA~dW5kX2,0:1"])("%j is an invalid compact cursor", (text) => {
  expect(decodeCompactCursor(text)).toBeNull();
});

test("a position is three varints of safe integers, and nothing else", () => {
  const textOf = (...bytes: number[]) => `b:${Buffer.from(bytes).toString("base64url")}`;
  const [cursor, text] = [new Map([[127, { offset: 128, epoch: -1 }]]), textOf(127, 128, 1, 0)];
  expect([encodeCompactCursor(cursor), decodeCompactCursor(text)]).toStrictEqual([text, cursor]);
  const tooLarge = textOf(0, ...Buffer.alloc(7, 128), 16, 0);
  for (const invalid of [textOf(0, 0), textOf(0, 0, 0, 128), tooLarge, `${text}!`, `!${text}`])
    expect(decodeCompactCursor(invalid)).toBeNull();
});
