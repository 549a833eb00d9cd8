/** Reads the numbers and windowed keys that Kafka's Java serdes write (RS1, RS2). */

/** `auto` is anything that is recognizable by its bytes: text, JSON, or data with a schema id. */
export const SERDE_NAMES = ["auto", "short", "int", "long", "float", "double"] as const;
export type SerdeName = (typeof SERDE_NAMES)[number];

export const KEY_WINDOWS = ["none", "time", "session"] as const;
type WindowKind = (typeof KEY_WINDOWS)[number];

export interface TopicSerdes {
  readonly key: SerdeName;
  readonly window: WindowKind;
  readonly value: SerdeName;
}

export const DEFAULT_SERDES: TopicSerdes = { key: "auto", window: "none", value: "auto" };

export function serdeParameters({ key, window, value }: TopicSerdes) {
  return { key_serde: key, key_window: window, value_serde: value };
}

/** The parameters must have passed their schema. */
export function serdesOf(
  given: { readonly key_serde?: string; readonly key_window?: string; readonly value_serde?: string } = {},
  { key, window, value } = DEFAULT_SERDES,
): TopicSerdes {
  return {
    key: given.key_serde ?? key,
    window: given.key_window ?? window,
    value: given.value_serde ?? value,
  } as TopicSerdes;
}

/** In milliseconds since 1970. Only the key of a session contains its end. */
export interface WindowBounds {
  readonly start: number;
  readonly end?: number;
}

const TIME_BYTES = 8;
/** The largest valid `Date`. */
const TIME_MS_MAX = 8.64e15;

/** RS1: the number as JSON text; null if the bytes are not one of this serde. */
export function numberJson(bytes: Uint8Array, serde: SerdeName): string | null {
  switch (serde) {
    case "auto":
      return null;
    case "short":
      return bytes.length === 2 ? String(viewOf(bytes).getInt16(0)) : null;
    case "int":
      return bytes.length === 4 ? String(viewOf(bytes).getInt32(0)) : null;
    case "long":
      return bytes.length === 8 ? String(viewOf(bytes).getBigInt64(0)) : null;
    case "float":
      return bytes.length === 4 ? doubleJson(shortestFloat(viewOf(bytes).getFloat32(0))) : null;
    case "double":
      return bytes.length === 8 ? doubleJson(viewOf(bytes).getFloat64(0)) : null;
  }
}

/** RS2: null if the key does not end with such a window. */
export function splitWindow(
  bytes: Uint8Array,
  kind: WindowKind,
): { readonly key: Uint8Array; readonly window: WindowBounds } | null {
  const keyBytes = bytes.length - (kind === "session" ? 2 : 1) * TIME_BYTES;
  if (kind === "none" || keyBytes < 0) return null;
  const view = viewOf(bytes);
  const start = Number(view.getBigInt64(bytes.length - TIME_BYTES));
  const end = Number(view.getBigInt64(keyBytes));
  if (start < -TIME_MS_MAX || end < start || end > TIME_MS_MAX) return null;
  return { key: bytes.subarray(0, keyBytes), window: kind === "session" ? { start, end } : { start } };
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Widening the float 0.1 gives 0.10000000149011612, which `value = 0.1` would not match. */
function shortestFloat(float: number): number {
  for (let digits = 1; digits <= 9; digits++) {
    const rounded = Number(float.toPrecision(digits));
    if (Object.is(Math.fround(rounded), float)) return rounded;
  }
  return float;
}

/** With a decimal point, filters compare it by value (FL4). */
function doubleJson(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`;
  return Object.is(value, -0) ? "-0.0" : String(value).replace(/^-?\d+(?=e|$)/, "$&.0");
}
