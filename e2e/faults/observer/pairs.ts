/** Two displays of one quantity on a page, as the user reads them. */
import { sum } from "./books.ts";
import type { Reading, Shown } from "./screen.ts";

export interface Pair {
  /** What both displays show. */
  readonly quantity: string;
  readonly agrees: boolean;
  readonly description: string;
}

/** A number as it is displayed. The real value differs by at most `error`, because the display is rounded. */
export interface Figure {
  readonly value: number;
  readonly error: number;
}

const FACTORS: Readonly<Record<string, number>> = { k: 1e3, M: 1e6, " kB": 1e3, " MB": 1e6 };

/** The first number in the text, such as "1,204", "26k" or "3.4 kB". Null if there is none: it is shown as unknown. */
export function rounded(text: string | undefined): Figure | null {
  const [, digits, unit = ""] = /(\d[\d,]*(?:\.\d)?)(k\b|M\b| kB| MB)?/.exec(text ?? "") ?? [];
  if (digits === undefined) return null;
  const factor = FACTORS[unit] ?? 1;
  return { value: Number(digits.replaceAll(",", "")) * factor, error: (digits.includes(".") ? 0.05 : 0.5) * factor };
}

/** A count, which is displayed exactly. */
export function exact(shown: string | number | undefined): Figure | null {
  const value = typeof shown === "number" ? shown : rounded(shown)?.value;
  return value === undefined ? null : { value, error: 0 };
}

/** Null if there are no figures, or one is unknown. */
export function total(figures: readonly (Figure | null)[]): Figure | null {
  const known = figures.filter((figure) => figure !== null);
  if (known.length === 0 || known.length < figures.length) return null;
  return { value: sum(known.map(({ value }) => value)), error: sum(known.map(({ error }) => error)) };
}

/** No pair if either figure is missing. The sampler notices when that leaves too few. */
export function equal(quantity: string, one: Figure | null, other: Figure | null): Pair[] {
  if (one === null || other === null) return [];
  const agrees = Math.abs(one.value - other.value) <= one.error + other.error + 1e-9;
  return [{ quantity, agrees, description: `${one.value} and ${other.value}` }];
}

export function sameText(quantity: string, one: string | undefined, other: string | undefined): Pair[] {
  if (one === undefined || other === undefined) return [];
  return [{ quantity, agrees: one === other, description: `"${one}" and "${other}"` }];
}

/** If the page makes the statement, the rest of it must bear that out. */
export function implies(quantity: string, statement: string | undefined, isBorneOut: boolean): Pair[] {
  return statement === undefined
    ? []
    : [{ quantity, agrees: isBorneOut, description: `"${statement}" is contradicted` }];
}

/** The first capture group, or else the whole match. */
export function found(text: string | undefined, pattern: RegExp | string): string | undefined {
  const match = new RegExp(pattern).exec(text ?? "");
  return match?.[1] ?? match?.[0];
}

export const textOf = ({ elements }: Reading, id: string) => elements.find((one) => one.id === id)?.text;

export const allOf = ({ elements }: Reading, id: RegExp): Shown[] => elements.filter((one) => id.test(one.id));
