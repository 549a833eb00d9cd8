import { gzipSync } from "node:zlib";
import { encode } from "@msgpack/msgpack";
import { expect, test } from "vitest";
import { bytesOf, detectBytesFormat, readBytes } from "./read-bytes.ts";

const bytes = (data: Uint8Array | readonly number[]) => Uint8Array.from(data);

test("bytes are shown as a hex dump, and base64 round-trips", async () => {
  const { text } = await readBytes(bytes([0x00, 0x41, 0xff, ...Buffer.from("fourteen more!")]), "hex");
  expect(text).toBe(
    "000000  00 41 ff 66 6f 75 72 74 65 65 6e 20 6d 6f 72 65  .A.fourteen more\n" + `000010  21${" ".repeat(45)}  !`,
  );
  expect((await readBytes(bytesOf("/wA="), "base64")).text).toBe("/wA=");
});

test.each(["hex", "base64", "text"] as const)(
  "a large value shown as %s is truncated with a warning",
  async (format) => {
    const { text, error } = await readBytes(new Uint8Array(1_000_000).fill(0x61), format);
    expect(text).toHaveLength(262_144);
    expect(error).toContain("The output is truncated");
  },
);

test("numbers are decoded in the format of Kafka's serializers", async () => {
  expect((await readBytes(bytes([0xff, 0xff, 0xff, 0xfe]), "numbers")).text).toContain("integer -2");
  const long = bytes([0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]);
  expect((await readBytes(long, "numbers")).text).toContain("9223372036854775807");
  expect((await readBytes(bytes([1, 2, 3]), "numbers")).error).toContain("this value has 3");
});

test("gzip is detected and decompressed up to the display limit", async () => {
  const compressed = bytes(gzipSync('{"total":7}'));
  expect(detectBytesFormat(compressed)).toBe("gzip");
  expect(await readBytes(compressed, "gzip")).toEqual({ text: '{"total":7}', error: null });
  const bomb = await readBytes(bytes(gzipSync(Buffer.alloc(50_000_000, "a"))), "gzip");
  expect(bomb.text).toHaveLength(262_144);
  expect(bomb.error).toContain("The output is truncated");
  expect((await readBytes(bytes([1, 2, 3]), "gzip")).error).toContain("not valid gzip");
});

test("MessagePack preserves large integers and reports invalid input", async () => {
  const compressed = bytes(encode({ id: 2n ** 63n - 1n, small: 5, raw: new Uint8Array([1]) }, { useBigInt64: true }));
  expect(JSON.parse((await readBytes(compressed, "messagepack")).text)).toEqual({
    id: "9223372036854775807",
    small: 5,
    raw: "AQ==",
  });
  expect((await readBytes(bytes([0xc1]), "messagepack")).error).toContain("not a single MessagePack value");
});
