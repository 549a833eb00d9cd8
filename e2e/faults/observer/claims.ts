/** Claims state what a text must say. A figure that no claim covers is an error, so a new figure needs a new claim. */
import type { Period } from "./books.ts";

export interface Claim {
  /** A regular expression with one capture group for each check. */
  readonly source: string;
  readonly checks: readonly ((shown: string) => boolean)[];
  readonly description: string;
  readonly isOptional?: boolean;
}

/** Strings and numbers must match exactly. The items of an array are separated by spaces. */
export type Part = string | number | RegExp | Claim | readonly Part[];

export function says(texts: TemplateStringsArray, ...parts: readonly Part[]): Claim {
  return join(
    texts.flatMap((text, at) => [text.replaceAll(/\s+/g, " "), parts[at] ?? ""]),
    "",
  );
}

/** It need not be shown, but explains its figures if it is true. */
export const maybe = (claim: Claim): Claim => ({ ...claim, isOptional: true });

function join(parts: readonly Part[], separator: string): Claim {
  const claims = parts.map(claimOf);
  return {
    source: claims.map(({ source }) => source).join(separator),
    checks: claims.flatMap(({ checks }) => checks),
    description: claims.map(({ description }) => description).join(separator),
  };
}

function claimOf(part: Part): Claim {
  if (part instanceof RegExp) return { source: `(?:${part.source})`, checks: [], description: String(part) };
  if (typeof part === "object") return "checks" in part ? part : join(part, " ");
  const text = part.toLocaleString("en-US");
  return { source: RegExp.escape(text), checks: [], description: text };
}

export const count = (amount: number, noun: string) => says`${amount} ${noun}${amount === 1 ? "" : "s"}`;

const NUMBER = String.raw`\d+(?:,\d{3})*(?:\.\d+)?`;

/** Holds if the shown quantity is within the bounds, give or take its last digit. */
function quantity(low: number, high: number, units: readonly (readonly [string, number])[]): Claim {
  const unit = units.map(([name]) => name).join("|");
  const holds = (shown: string) => {
    let [total, step] = [0, 0];
    for (const [, digits = "", name] of shown.matchAll(new RegExp(`(${NUMBER})(${unit})`, "g"))) {
      const factor = units.find(([one]) => one === name)![1];
      total += Number(digits.replaceAll(",", "")) * factor;
      step = digits.includes(".") ? factor / 10 : factor;
    }
    return total > low - step && total < high + step;
  };
  const term = `${NUMBER}(?:${unit})`;
  const source = units === MILLISECONDS ? `(${term}(?: \\d\\d(?: s| min)\\b| \\d+ h\\b)?)` : `(${term})`;
  return { source, checks: [holds], description: `<${low} to ${high}${units[0]![0]}>` };
}

const MILLISECONDS = [
  [" ms", 1],
  [" s", 1_000],
  [" min", 60_000],
  [" h", 3_600_000],
  [" d", 86_400_000],
] as const;
const BYTES = [
  [" B", 1],
  [" kB", 1_000],
  [" MB", 1_000_000],
] as const;

export const between = (low: number, high: number) => quantity(low, high, [["", 1]]);
export const bytes = (low: number, high: number) => quantity(low, high, BYTES);
export const duration = (lowMs: number, highMs: number) => quantity(lowMs, highMs, MILLISECONDS);

/** Ages are updated once a second on the server and again in the page, and queues are polled. */
export const REFRESH_MS = 3_000;

export const ageOf = ({ fromMs, toMs }: Period) => duration(Date.now() - toMs - REFRESH_MS, Date.now() - fromMs);

/** Either that text, or the claim. */
export function either(text: string, { source, checks, description }: Claim): Claim {
  return {
    source: `(?:${source}|${claimOf(text).source})`,
    checks: checks.map((holds) => (shown) => shown === "" || holds(shown)),
    description: `(${description}|${text})`,
  };
}

export function ago(period: Period): Claim {
  const claim = says`${ageOf(period)} ago`;
  return Date.now() - period.toMs < 5_000 + REFRESH_MS ? either("just now", claim) : claim;
}

/** A time of day in UTC, with milliseconds. */
export function timeIn({ fromMs, toMs }: Period): Claim {
  const DAY_MS = 86_400_000;
  const holds = (shown: string) => (Date.parse(`1970-01-02T${shown}Z`) - (fromMs % DAY_MS)) % DAY_MS <= toMs - fromMs;
  return {
    source: String.raw`([\d:]{8}\.\d{3})`,
    checks: [holds],
    description: `<${new Date(fromMs).toISOString()} + ${toMs - fromMs} ms>`,
  };
}

/** Any figure, and any statement of health, needs a claim. */
const NEEDS_CLAIM = /\d|\b(?:healthy|problems?|lost|loss|down|offline|stalled|stopped|fail\w*|unknown|outage)\b/i;
const EXPLAINED = "\u2713";

/** The claims that the text does not bear out, and the parts of the text that no claim covers. */
export function discrepancies(text: string, claims: readonly Claim[]): string[] {
  const found: string[] = [];
  let rest = text;
  for (const { source, checks, description, isOptional } of claims) {
    const match = rest
      .matchAll(new RegExp(`(?<![\\w.,])${source}(?!\\w|[.,]\\d)`, "g"))
      .find((groups) => checks.every((holds, at) => holds(groups[at + 1] ?? "")));
    if (match) rest = rest.slice(0, match.index) + EXPLAINED + rest.slice(match.index + match[0].length);
    else if (!isOptional) found.push(`the books say: ${description}`);
  }
  const unexplained = rest.split(EXPLAINED).filter((part) => NEEDS_CLAIM.test(part));
  return [...found, ...unexplained.map((part) => `the text says: ${part.trim()}`)];
}
