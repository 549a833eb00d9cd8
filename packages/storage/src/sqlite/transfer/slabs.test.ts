import { Offset } from "@vitrine/core";
import { describe, expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { descriptor, openInFreshDir } from "../../../test/sqlite/open-store.ts";
import { Slabs } from "./slabs.ts";

const MEBIBYTE = 1024 * 1024;
const open = openInFreshDir(() => {});

describe("shared slabs", () => {
  test("views are consecutive and aligned, and never overlap", () => {
    const slabs = new Slabs();
    const views = [100, 1, 16_384, 300_000, 7].map((size) => slabs.allocate(size));
    expect(views.every(({ buffer }) => buffer instanceof SharedArrayBuffer)).toBe(true);
    for (const [at, view] of views.entries()) view.fill(at + 1);
    expect(views.map((view, at) => view.every((byte) => byte === at + 1))).toEqual(views.map(() => true));
    expect(views.map(({ byteOffset }) => byteOffset % 8)).toEqual([0, 0, 0, 0, 0]);
  });

  test("bytes in a slab are adopted, and others are copied", () => {
    const slabs = new Slabs();
    const inside = slabs.allocate(1000).subarray(20, 120);
    expect(slabs.adopt(inside)).toBe(inside);
    const outside = Buffer.from("vitrine");
    const copy = slabs.adopt(outside);
    expect(copy.buffer).toBeInstanceOf(SharedArrayBuffer);
    expect(Buffer.from(copy).toString()).toBe("vitrine");
  });

  test("a small batch of a large frame is copied, so that it does not keep the frame alive", () => {
    const slabs = new Slabs();
    const frame = slabs.allocate(4 * MEBIBYTE);
    const small = frame.subarray(0, 16_384);
    expect(slabs.adopt(small).buffer).not.toBe(frame.buffer);
    const large = frame.subarray(0, MEBIBYTE);
    expect(slabs.adopt(large)).toBe(large);
  });

  test("L79 a quiet log's cached batches do not pin the slabs of a busy log", async () => {
    const store = await open({ durability: "os", tailBytesMax: MEBIBYTE });
    const [quiet, busy] = [descriptor(0), descriptor(1)];
    for (let at = 0; at < 20; at++) {
      await store.append(quiet, makeBatch({ baseOffset: at }));
      for (let i = 0; i < 100; i++)
        store.store.create(busy).append(makeBatch({ baseOffset: at * 100 + i, sizeBytes: 16_384 }));
    }
    await store.commit();
    const retained = store.store.logs
      .get(quiet.key)!
      .readTail({ from: Offset(0), upTo: Offset(20), maxBytes: MEBIBYTE });
    const batches = retained.kind === "batches" ? retained.batches : [];
    expect(batches.map(({ meta }) => meta.baseOffset)).toEqual(Array.from({ length: 20 }, (_, at) => at));
    const memory = new Set(batches.map(({ bytes }) => bytes.buffer));
    expect([...memory].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(10 * MEBIBYTE);
  });
});
