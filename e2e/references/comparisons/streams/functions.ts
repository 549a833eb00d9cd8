/** The user functions of an operator. `Functions.java` computes the same results. */
import type { ValueAndTimestamp, Windowed } from "@vitrine/streams";
import type { Operator } from "./case.ts";

/** Includes the empty key, keys that are prefixes of others, and one whose bytes are negative in Java. */
export const KEYS = ["a", "ab", "b", "", "é😀", "a\u0000"] as const;
const VALUE_CHARS_MAX = 100;

export function text(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  if ("window" in value) {
    const { key, window } = value as Windowed<string>;
    return `${key}@${window.startMs}-${window.endMs}`;
  }
  const stamped = value as ValueAndTimestamp<unknown>;
  return `${text(stamped.value)}@${stamped.timestampMs}`;
}

export class Functions {
  readonly #id: number;
  readonly #operator: Operator;

  constructor(id: number, operator: Operator) {
    this.#id = id;
    this.#operator = operator;
  }

  /** A number below `count` that depends on the operator and the arguments. */
  pick(count: number, ...parts: unknown[]): number {
    const all = parts.map(text).join("|");
    let hash = this.#id * 31 + count;
    for (let at = 0; at < all.length; at++) hash = Math.imul(hash ^ all.charCodeAt(at), 0x01000193);
    return (Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) >>> 8) % count;
  }

  test(...parts: unknown[]): boolean {
    return this.pick(3, ...parts) !== 0;
  }

  key(...parts: unknown[]): string | null {
    return this.#isNull(parts) ? null : KEYS[this.pick(4, ...parts)]!;
  }

  /** Shows how it was computed, so that the order and number of calls are visible. */
  value(label: string, ...parts: unknown[]): string | null {
    if (this.#operator.throws && this.pick(5, ...parts) === 0) throw new Error("rejected");
    if (this.#isNull(parts)) return null;
    const value = `${label}(${parts.map(text).join(",")})`;
    return value.length > VALUE_CHARS_MAX ? `#${this.pick(1_000_000, value)}` : value;
  }

  values(...parts: unknown[]): (string | null)[] {
    return Array.from({ length: this.pick(3, ...parts) }, (_, at) => this.value("flat", at, ...parts));
  }

  #isNull(parts: unknown[]): boolean {
    return this.#operator.nulls === true && this.pick(7, ...parts) === 0;
  }
}
