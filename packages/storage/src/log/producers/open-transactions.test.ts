import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { numbers } from "../../../test/log/offsets.ts";
import { OpenTransactions } from "./open-transactions.ts";

test("restored transactions hold the stable offset back until the high watermark passes their markers", () => {
  const open = new OpenTransactions();
  const ended = [
    [2, 9],
    [1, 7],
    [3, 8],
  ].map(([first, marker]) => ({ firstOffset: Offset(first!), markerOffset: Offset(marker!) }));
  open.reset(
    [
      [1, Offset(6)],
      [2, Offset(5)],
    ],
    ended,
  );
  open.begin(3, Offset(10));
  open.end(2, { firstOffset: Offset(5), markerOffset: Offset(11) });
  const firstOffsets = numbers(7, 13).map((highWatermark) => {
    open.onHighWatermark(Offset(highWatermark));
    return open.firstOffset;
  });
  expect([firstOffsets, new OpenTransactions().firstUndecidedOffset]).toEqual([[1, 2, 2, 5, 5, 6], Infinity]);
});
