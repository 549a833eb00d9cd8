/** The encoded size of a zig-zag varint, in bytes. */
export function varlongSize(value: number): number {
  let rest = value < 0 ? -2 * value - 1 : 2 * value;
  if (rest < 0x80) return 1;
  if (rest < 0x4000) return 2;
  let size = 1;
  for (; rest > 0x7f; size++) rest = Math.floor(rest / 128);
  return size;
}
