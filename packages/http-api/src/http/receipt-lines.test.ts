import { kafkaProblem } from "@vitrine/api";
import { expect, test } from "vitest";
import { after, pass, range, useFakeClock } from "../../test/write-fixtures.ts";
import type { StreamReply } from "./stream-reply.ts";
import { ReceiptLines } from "./receipt-lines.ts";

const [INVALID, OUTAGE] = [kafkaProblem("INVALID_RECORD", "no key"), kafkaProblem("NOT_ENOUGH_REPLICAS", "one left")];
const receipt = (n: number) => ({ n, partition: 0, offset: n });

/** Each socket write blocks until the client calls `read`. 2,000 receipts are more than one write. */
function setUp(unreadBytes = 0) {
  useFakeClock();
  const pieces: Buffer[] = [];
  let drain = Promise.withResolvers<void>();
  const out = {
    ended: false,
    write: (piece: Buffer) => pieces.push(piece) < 0,
    drained: () => (drain = Promise.withResolvers()).promise,
  };
  const lines = new ReceiptLines(() => out as unknown as StreamReply, unreadBytes);
  let next = 0;
  const add = (count: number) => {
    for (const end = next + count; next < end; next++) lines.written(next, { ...receipt(next), timestamp: null });
    lines.flush();
  };
  const read = () => {
    drain.resolve();
    return pass();
  };
  const sent = () =>
    Buffer.concat(pieces)
      .toString()
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line) as unknown);
  return { lines, out, add, read, sent };
}

test("receipts are held until the response starts, and then sent one write at a time", async () => {
  const { lines, add, read, sent } = setUp(JSON.stringify(receipt(0)).length + 1);
  add(1);
  expect(sent()).toEqual([]);
  lines.start();
  add(2);
  expect([sent(), lines.isFull, await after(0, lines.room())]).toEqual([[receipt(0)], false, undefined]);
  await read();
  expect([sent(), lines.isFull]).toEqual([range(3).map(receipt), true]);
  await read();
  expect(lines.isFull).toBe(false);
  lines.written(3, {
    partition: 0,
    offset: 3,
    timestamp: null,
    copies: [{ partition: 1, offset: 7, timestamp: null }],
  });
  lines.flush();
  expect(sent().slice(3)).toEqual([{ ...receipt(3), copies: [{ partition: 1, offset: 7 }] }]);
});

test("a slow reader slows the upload, and gets every receipt", async () => {
  const { lines, add, read, sent } = setUp();
  lines.start();
  add(2_000);
  const room = lines.room();
  for (let writes = 0; writes < 2; writes++) {
    expect(await after(1_999, room)).toBe("pending");
    await read();
  }
  expect(await after(0, room)).toBeUndefined();
  add(2);
  expect(sent()).toEqual(range(2_002).map(receipt));
});

test("after 2 s without reading, receipts are summarized until the client has caught up", async () => {
  const { lines, add, read, sent } = setUp();
  lines.start();
  add(4_000);
  expect(await after(2_000, lines.room())).toBeUndefined();
  for (let writes = 0; writes < 3; writes++) {
    add(2);
    await read();
  }
  lines.finish('"end"\n');
  const summary = { ...receipt(4_000), last_n: 4_003, last_offset: 4_003, records: 4 };
  expect(sent().slice(3_999)).toEqual([receipt(3_999), summary, receipt(4_004), receipt(4_005), "end"]);
});

test("a response that has not started or has ended does not hold up the upload", async () => {
  const { lines, out, add, sent } = setUp();
  add(2_000);
  expect(await after(0, lines.room())).toBeUndefined();
  out.ended = true;
  lines.start();
  expect([await after(0, lines.room()), sent()]).toEqual([undefined, []]);
});

test.each([
  [2_000, false, OUTAGE, 1],
  [2_000, false, INVALID, 3],
  [2_000, true, OUTAGE, 3],
  [1, false, OUTAGE, 3],
])("only an outage is summarized, while a full buffer is held (%#)", (count, isStarted, problem, lineCount) => {
  const { lines, add, sent } = setUp();
  add(count);
  if (isStarted) lines.start();
  for (const n of range(3)) lines.rejected(count + n, problem);
  lines.start();
  lines.finish("");
  expect(sent().slice(count)).toMatchObject(range(lineCount).map((n) => ({ n: count + n, error: problem })));
});
