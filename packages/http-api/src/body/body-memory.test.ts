import { afterEach, expect, test, vi } from "vitest";
import { BodyMemory, type Expansion, jsonExpansion } from "@vitrine/http-server";
import { problemFrom } from "../../test/write-fixtures.ts";
import { oldSpaceBytes } from "@vitrine/http-server/process-limits";
import { eventsExpansion, recordsExpansion } from "./expansion.ts";

const MIB = 2 ** 20;
const BUSY = { status: 503, type: "/problems/memory-busy", retriable: true };
const bodyOf = (heapMib: number, sizeMib = 0): Expansion => ({
  sizeBytes: sizeMib * MIB,
  heapBytesMax: Infinity,
  measure: () => ({ heapBytes: heapMib * MIB, contents: "7 records" }),
  advice: "send fewer",
});
const listOf = (item: string, count = 1_000) => `[${Array<string>(count).fill(item).join()}]`;

afterEach(() => void vi.useRealTimers());

test("a body above 85% of the heap gets the estimate, the limit and the fix (BM1)", async () => {
  const memory = new BodyMemory(100 * MIB);
  expect(await problemFrom(() => memory.admit(bodyOf(86)))).toMatchObject({
    status: 413,
    detail: "parsing 7 records needs about 86 MiB of memory, but the limit is 85 MiB, 85% of the server's heap",
    hint: expect.stringMatching(/^send fewer; .*--max-old-space-size/) as string,
  });
  expect(memory.admit(bodyOf(85))).toBe(85 * MIB);
});

test("a body above half of the heap waits until it is alone, and only small ones pass it (BM2)", async () => {
  const memory = new BodyMemory(100 * MIB);
  memory.charge(10 * MIB);
  const lone = memory.admit(bodyOf(80));
  expect(memory.usedBytes).toBe(10 * MIB);
  memory.release(10 * MIB);
  expect([await lone, memory.admit(bodyOf(1))]).toEqual([80 * MIB, MIB]);
  const next = memory.admit(bodyOf(5));
  expect(memory.usedBytes).toBe(81 * MIB);
  memory.release(80 * MIB);
  expect([await next, memory.usedBytes]).toEqual([5 * MIB, 6 * MIB]);
});

test("a small body is not scanned unless memory is scarce (BM1)", () => {
  const memory = new BodyMemory(100 * MIB);
  const small = { ...bodyOf(0.5), heapBytesMax: MIB };
  expect(memory.admit(small)).toBe(MIB);
  memory.charge(20 * MIB);
  expect(memory.admit(small)).toBe(MIB / 2);
});

test("large bodies take turns, small ones pass them, and a wait ends with 503 (BM2)", async () => {
  vi.useFakeTimers();
  const memory = new BodyMemory(100 * MIB);
  memory.charge(50 * MIB);
  const second = memory.admit(bodyOf(30));
  const third = problemFrom(() => memory.admit(bodyOf(30)));
  expect(memory.admit(bodyOf(1))).toBe(MIB);
  memory.release(50 * MIB);
  expect(await second).toBe(30 * MIB);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(await third).toMatchObject(BUSY);
  memory.release(31 * MIB);
  expect(memory.usedBytes).toBe(0);
});

test("the bodies that wait are bounded too (BM4)", async () => {
  const memory = new BodyMemory(100 * MIB);
  memory.charge(50 * MIB);
  const first = memory.admit(bodyOf(30, 256));
  expect(await problemFrom(() => memory.admit(bodyOf(30, 1)))).toMatchObject(BUSY);
  expect(() => memory.holdUnparsed(100, 100)).not.toThrow();
  memory.release(50 * MIB);
  await first;
  expect(() => memory.holdUnparsed(255 * MIB, 255 * MIB)).not.toThrow();
});

test.each([
  [listOf('{"value":[1,2,3]}', 3), "3 records"],
  [` {"rec\\u006frds":${listOf('{"value":1,"headers":{"a":"","b":""}}', 2)}}`, "2 records and 4 headers"],
  ['{"value":{"records":[1,2],"headers":[1,2]},"headers":[["a",""],["b",""]]}', "1 record and 2 headers"],
])("the records and headers of %s are counted, but not the contents of values", (text, counts) => {
  expect(recordsExpansion([text], { copies: 0 }).measure().contents).toBe(`${text.length} bytes with ${counts}`);
});

test("the bound without a scan covers the densest bodies", () => {
  const copies = { copies: 5 };
  for (const body of [
    recordsExpansion([listOf('{"value":1}')], copies),
    recordsExpansion([listOf('{"tombstone":true}')], copies),
    recordsExpansion([`{"value":1,"headers":{${'"":"",'.repeat(999)}"":""}}`], copies),
    eventsExpansion(Buffer.from(listOf("{}")), copies),
    jsonExpansion(Buffer.from(listOf("[[[[[[[[]]]]]]]]"))),
    jsonExpansion(Buffer.from(listOf('{"3":{"3":{"3":1}}}'))),
  ])
    expect(body.heapBytesMax).toBeGreaterThanOrEqual(body.measure().heapBytes);
});

test.each([
  [320, "--max-old-space-size=128", 128],
  [320, "--max-old-space-size=64 --max_old_space_size=128", 128],
  [304, "--max-semi-space-size=16", 256],
  [4_000, "", 3_800],
])("a heap limit of %d MiB with the flags '%s' leaves %d MiB", (limitMib, flags, oldMib) => {
  expect(oldSpaceBytes(limitMib * MIB, flags)).toBe(oldMib * MIB);
});
