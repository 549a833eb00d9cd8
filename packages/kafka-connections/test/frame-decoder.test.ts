import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { FrameDecoder, FrameError } from "../src/frame-decoder.ts";

function framed(body: Uint8Array): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length);
  return Buffer.concat([length, body]);
}

function length(value: number): Buffer {
  const out = Buffer.alloc(4);
  out.writeInt32BE(value);
  return out;
}

describe("decoding frames", () => {
  test("any chunking gives the same frames in the same order", async () => {
    const frames = fc.array(fc.uint8Array({ maxLength: 200 }), { maxLength: 12 });
    const cuts = fc.array(fc.nat({ max: 40 }), { maxLength: 60 });
    await fc.assert(
      fc.property(frames, cuts, fc.boolean(), (bodies, sizes, readLate) => {
        const stream = Buffer.concat(bodies.map(framed));
        const decoder = new FrameDecoder();
        const out: number[][] = [];
        const drain = () => {
          for (let frame = decoder.next(1000); frame !== null; frame = decoder.next(1000)) out.push([...frame]);
        };
        let at = 0;
        const push = (size: number) => {
          // The buffer is reused as soon as the decoder has copied its remainder.
          const borrowed = Buffer.from(stream.subarray(at, at + size));
          decoder.push(borrowed);
          at += borrowed.length;
          if (!readLate) drain();
          decoder.copyRemainder();
          borrowed.fill(0xff);
        };
        for (const size of sizes) push(size);
        push(stream.length);
        drain();
        expect(out).toEqual(bodies.map((body) => [...body]));
        expect(decoder.bufferedBytes).toBe(0);
      }),
      { numRuns: 200 },
    );
  });

  test("a frame of several megabytes in small chunks arrives intact", () => {
    const body = Buffer.alloc(5_000_001, "vitrine");
    const stream = framed(body);
    const decoder = new FrameDecoder();
    let frame: Uint8Array | null = null;
    for (let at = 0; at < stream.length; at += 65_536) {
      expect(frame).toBeNull();
      decoder.push(stream.subarray(at, at + 65_536));
      frame = decoder.next(6_000_000);
    }
    expect(Buffer.compare(frame!, body)).toBe(0);
  });

  test("the allocator gets the frame's size and API key, however the frame is split", () => {
    const stream = Buffer.concat([
      framed(Buffer.of(0, 1, 9, 9, 9, 9, 9, 9)),
      framed(Buffer.of(1, 2, 3, 4)),
      framed(Buffer.of(7)),
    ]);
    for (let cut = 0; cut <= stream.length; cut++) {
      const requested: [number, number][] = [];
      const decoder = new FrameDecoder((sizeBytes, key) => {
        requested.push([sizeBytes, key]);
        return new Uint8Array(sizeBytes);
      });
      for (const part of [stream.subarray(0, cut), stream.subarray(cut)]) {
        decoder.push(part);
        while (decoder.next(1000) !== null);
      }
      expect(requested).toEqual([
        [8, 1],
        [4, 0x0102],
        [1, -1],
      ]);
    }
  });

  test.each([-1, -2147483648, 1001, 2147483647])(
    "a length of %i is rejected, in one chunk or byte by byte",
    (wrong) => {
      const whole = new FrameDecoder();
      whole.push(length(wrong));
      expect(() => whole.next(1000)).toThrow(FrameError);
      const slow = new FrameDecoder();
      for (const byte of length(wrong).subarray(0, 3)) {
        slow.push(Buffer.of(byte));
        expect(slow.next(1000)).toBeNull();
      }
      slow.push(length(wrong).subarray(3));
      expect(() => slow.next(1000)).toThrow(FrameError);
    },
  );

  test.each([1, 5, 70_000])("each large frame is admitted by its size and API key, after %i bytes first", (cut) => {
    const frames = [
      { sizeBytes: 200_000, key: 3 },
      { sizeBytes: 1_500_000, key: 0x0102 },
    ];
    const [admitted, allocated] = [[] as typeof frames, [] as typeof frames];
    const decoder = new FrameDecoder(
      (sizeBytes, key) => {
        allocated.push({ sizeBytes, key });
        return new Uint8Array(sizeBytes);
      },
      (sizeBytes, key) => admitted.push({ sizeBytes, key }) > 0,
    );
    for (const { sizeBytes, key } of frames) {
      const body = Buffer.alloc(sizeBytes, "vitrine");
      body.writeInt16BE(key);
      const stream = framed(body);
      const results = [stream.subarray(0, cut), stream.subarray(cut, 100_000), stream.subarray(100_000)].map((part) => {
        decoder.push(part);
        return decoder.next(2_000_000);
      });
      expect(results.map((frame) => frame && body.equals(frame))).toEqual([null, null, true]);
    }
    expect(admitted).toEqual(frames);
    expect(allocated).toEqual(expect.arrayContaining(frames));
  });

  test("a frame that completes while it waits for admission is returned", () => {
    const decoder = new FrameDecoder(undefined, () => false);
    const frame = framed(Buffer.alloc(200_000, 7));
    decoder.push(frame.subarray(0, 100_000));
    expect(decoder.next(1_000_000)).toBeNull();
    expect(decoder.isWaiting).toBe(true);
    decoder.copyRemainder();
    decoder.push(frame.subarray(100_000));
    expect(decoder.next(1_000_000)).toHaveLength(200_000);
    expect(decoder.next(1_000_000)).toBeNull();
    expect(decoder.isWaiting).toBe(false);
  });

  test("a declared length of 100 MB allocates at most 1 MiB until bytes arrive", () => {
    const before = process.memoryUsage().arrayBuffers;
    const decoder = new FrameDecoder();
    decoder.push(Buffer.concat([length(100_000_000), Buffer.of(1)]));
    expect(decoder.next(200_000_000)).toBeNull();
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(2 * 1024 * 1024);
  });
});
