/** Reads DER (ITU-T X.690): enough for distinguished names and PKCS #12 files. No I/O. */

/** The bytes are not the expected DER structure. */
export class DerError extends Error {
  override readonly name = "DerError";
}

export interface DerValue {
  readonly tag: number;
  readonly content: Uint8Array;
  /** The whole encoding, including the tag and the length. */
  readonly encoded: Uint8Array;
}

const LENGTH_BYTES_MAX = 4;

/** Parses the consecutive values in `bytes`. They are views, so a declared length allocates nothing. */
export function derValues(bytes: Uint8Array): DerValue[] {
  const values: DerValue[] = [];
  for (let start = 0; start < bytes.length;) {
    const tag = bytes[start]!;
    const first = bytes[start + 1] ?? 0x80;
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    if ((tag & 0x1f) === 0x1f || first === 0x80 || lengthBytes > LENGTH_BYTES_MAX)
      throw new DerError("unsupported tag or length");
    const from = start + 2 + lengthBytes;
    const end = from + (lengthBytes === 0 ? first : unsigned(bytes.subarray(start + 2, from)));
    if (end > bytes.length) throw new DerError("a value is truncated");
    values.push({ tag, content: bytes.subarray(from, end), encoded: bytes.subarray(start, end) });
    start = end;
  }
  return values;
}

/** Descends from `value`: each index selects a child of the previous value. */
export function derAt(value: Pick<DerValue, "content">, index: number, ...rest: number[]): DerValue {
  const child = derValues(value.content)[index];
  if (child === undefined) throw new DerError("a value is missing");
  const [next, ...later] = rest;
  return next === undefined ? child : derAt(child, next, ...later);
}

/** Formats an object identifier, such as `2.5.4.3`. */
export function derOid({ content }: DerValue): string {
  if (content.length === 0 || content.length > 128 || content.at(-1)! >= 0x80)
    throw new DerError("invalid object identifier");
  const arcs: bigint[] = [];
  let arc = 0n;
  for (const byte of content) {
    arc = (arc << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    if (arcs.length > 0) arcs.push(arc);
    else if (arc < 80n) arcs.push(arc / 40n, arc % 40n);
    else arcs.push(2n, arc - 80n);
    arc = 0n;
  }
  return arcs.join(".");
}

export function unsigned(bigEndian: Uint8Array): number {
  return bigEndian.reduce((sum, byte) => sum * 256 + byte, 0);
}
