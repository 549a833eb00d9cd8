/** The settings `column.mask.*` and `column.truncate.*`, whose names carry their parameters. */
import { createHash } from "node:crypto";

export type ColumnMask =
  | { readonly type: "replace"; readonly text: string }
  | { readonly type: "hash"; readonly hash: (text: string) => string }
  | { readonly type: "truncate"; readonly length: number };

const MASK_LENGTH_MAX = 10_000;

/** Throws if the name is not valid. */
export function maskOf(setting: string): ColumnMask {
  const [, verb, length] = /^column\.(mask\.with|truncate\.to)\.(\d+)\.chars$/.exec(setting) ?? [];
  if (verb === "truncate.to") return { type: "truncate", length: Number(length) };
  if (verb === "mask.with") {
    if (Number(length) > MASK_LENGTH_MAX) throw new Error(`${setting}: use at most ${MASK_LENGTH_MAX} characters`);
    return { type: "replace", text: "*".repeat(Number(length)) };
  }
  const [, v2, javaName, salt] = /^column\.mask\.hash\.(v2\.)?([^.]+)\.with\.salt\.(.+)$/.exec(setting) ?? [];
  if (javaName === undefined || salt === undefined)
    throw new Error(
      `${setting} is not a valid setting; use column.mask.with.N.chars, column.mask.hash.ALGORITHM.with.salt.SALT or column.truncate.to.N.chars`,
    );
  const algorithm = javaName.toLowerCase().replace(/^sha$/, "sha1").replace(/^sha-/, "sha").replace("/", "-");
  if (!/^(?:md5|sha1|sha(?:3-)?(?:224|256|384|512)|sha512-(?:224|256))$/.test(algorithm))
    throw new Error(`the hash algorithm ${javaName} of a column mask is not supported; use SHA-256, for example`);
  const bytes = v2 === undefined ? javaSerialized : (text: string) => Buffer.from(text);
  return { type: "hash", hash: (text) => createHash(algorithm).update(salt).update(bytes(text)).digest("hex") };
}

/** The first version of the setting hashes a string as Java's ObjectOutputStream writes it: in modified UTF-8. */
function javaSerialized(text: string): Buffer {
  const body = Buffer.alloc(text.length * 3);
  let length = 0;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit > 0 && unit < 0x80) body[length++] = unit;
    else {
      if (unit >= 0x800) body[length++] = 0xe0 | (unit >> 12);
      body[length++] = unit >= 0x800 ? 0x80 | ((unit >> 6) & 0x3f) : 0xc0 | (unit >> 6);
      body[length++] = 0x80 | (unit & 0x3f);
    }
  }
  const size = length.toString(16);
  const header = length <= 0xffff ? `74${size.padStart(4, "0")}` : `7c${size.padStart(16, "0")}`;
  return Buffer.concat([Buffer.from(`aced0005${header}`, "hex"), body.subarray(0, length)]);
}
