/** Prints what each codec and hash does in this process, which the caller starts without native addons. */
import { addonWarnings } from "../src/addons/load-addon.ts";
import { groupMetadataHash } from "../src/group-metadata-hash.ts";
import type { ProtocolError } from "../src/protocol-error.ts";
import { compress, COMPRESSIONS, decompress } from "../src/records/compression.ts";
import { crc32c } from "../src/records/crc32c.ts";

const data = Buffer.alloc(100_000, "orders");
const codecs = COMPRESSIONS.map((codec) => {
  try {
    return [codec, data.equals(decompress(codec, compress(codec, data)))] as const;
  } catch (error) {
    return [codec, (error as ProtocolError).errorName] as const;
  }
});
const distinctHashes = new Set([1n, 2n, 1n].map((hash) => groupMetadataHash(new Map([["orders", hash]])))).size;
const crc = crc32c(Buffer.from("123456789"));
console.log(JSON.stringify({ codecs: Object.fromEntries(codecs), crc, distinctHashes, warnings: addonWarnings() }));
