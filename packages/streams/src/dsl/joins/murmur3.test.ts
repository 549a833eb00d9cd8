/** The hashes are stored, so they must not change. The vectors are from murmur-hash 2.0.1, and equal Java's. */
import { expect, test } from "vitest";
import { hashOf } from "./foreign-key-messages.ts";

function hexHash(length: number, byteAt: (index: number) => number): string {
  const bytes = Buffer.from(Array.from({ length }, (_, index) => byteAt(index) & 255));
  return Buffer.from(hashOf(bytes.toString("latin1")), "latin1").toString("hex");
}

/** The index is the input's length. */
const HIGH_BYTE_HASHES = [
  "9d2764a018e329428c3cf3b035938518",
  "6534728042c9bdb09c087fe84d100fb4",
  "69cb5140ab1942058aba44968a511252",
  "115d12d8dcac3b1e7763135ce816e501",
  "70d3850cae34c86407ee826e58b81521",
  "20fa9932458df0012cdef00f88edc12c",
  "47077ba4d752a2070ee60568d0840eaa",
  "792890a4e6ca485abe0c71944e0f82ab",
  "d6391683e52beb798e7d92e6b49b11c2",
  "bcb1843093b8dbf0ec08100054190bcb",
  "638db408667dbccdab91aa0ee7982f6b",
  "4cdf34b52c0cc2d973aab2b8cdf0a682",
  "c5f2f0980aa13fe8dbb5dea1e2c69351",
  "1fcc9de064c5f941eba89110ed4967c7",
  "c66a0531cf12d14d44164ab72257f58b",
  "164d1fc29744f2ec8613e92e80bc764c",
  "4f57f10f7a32cfa50877d3add934fa37",
  "a0b375bf5932d7069be84dfebd4dbc84",
  "e734b4d176fc03e8d937e9d828576e6f",
  "52f475834349fb065dc79f5d7b0b2b10",
  "03949e06de620a0f8f938e940cee1aaf",
  "79d8635618c0810a9425b2d5a656f77e",
  "c40cb397fba0c8a7465eb5ec8895e9dd",
  "d404f69135abd77f8e1a724db1cf7c80",
  "bba2c70a165e11cf24d24226befc50ff",
  "d43293c429ba05284863b37878d38c87",
  "3d9cfb2921d4ff9e3b48e0402ef37935",
  "2b1ed6e0615444dc1870df861d502eea",
  "5f15782f87afb8d2d93f591aace2555c",
  "2c20b58fedadee23defeecc960a76f4a",
  "f3507123eb655965a1a1be12f2a026a4",
  "b5b6869afb8fdaf1ecf01a7d6354189a",
  "b1728aca7d08e79cfd32456c8d7f4831",
];

test("every tail length, with and without a block, of bytes from 0x80", () => {
  const hashes = HIGH_BYTE_HASHES.map((_, length) => hexHash(length, (index) => 0x80 | (index * 37 + length)));
  expect(hashes).toEqual(HIGH_BYTE_HASHES);
});

test.each([
  [1, "bf6631567482f28638e702af0fbf73cd"],
  [15, "0de6450c86550a5187d4ca36ea7e1c61"],
  [256, "77460921a8fb7adaafdb7f23f75b6a54"],
  [1000, "8b9727f8ed69923a809d5b19af806e1f"],
  [65543, "3fa0688161a5f24bf158e1904739e990"],
])("%i bytes of all values", (length, hash) => {
  expect(hexHash(length, (index) => index * 37)).toBe(hash);
});
