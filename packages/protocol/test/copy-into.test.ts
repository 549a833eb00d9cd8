import { describe, expect, test } from "vitest";
import { copyInto } from "../src/copy-into.ts";

describe("copies to and from shared memory", () => {
  const bytes = Uint8Array.from({ length: 5000 }, (_, at) => (at * 31) % 251);

  test.each([0, 1, 100, 511, 512, 513, 4000])("%i bytes are copied without changing their neighbours", (size) => {
    const target = new Uint8Array(new SharedArrayBuffer(6000), 5, 5000).fill(255);
    const source = bytes.subarray(3, 3 + size);
    copyInto(target, source, 700);
    expect(target.subarray(700, 700 + size)).toEqual(source);
    expect(target.subarray(0, 700).every((byte) => byte === 255)).toBe(true);
    expect(target.subarray(700 + size).every((byte) => byte === 255)).toBe(true);
    const back = new Uint8Array(size);
    copyInto(back, target.subarray(700, 700 + size));
    expect(back).toEqual(source);
  });

  test.each([100, 1000])("%i bytes that do not fit throw", (size) => {
    const target = new Uint8Array(new SharedArrayBuffer(1000));
    expect(() => copyInto(target, bytes.subarray(0, size), 901)).toThrow(RangeError);
  });
});
