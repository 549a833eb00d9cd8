/**
 * Number formatting: always with separators, and a dash instead of 0 for unknown values. Formatters are created once
 * because they are slow to construct.
 */

const integers = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const oneDigit = new Intl.NumberFormat("en-US", { maximumFractionDigits: 1, minimumFractionDigits: 1 });

/** The placeholder for unknown values. */
export const unknown = "\u2013";

/** An integer with thousands separators; a dash when it is not known. */
export function formatInteger(value: number | null | undefined): string {
  return value === null || value === undefined || Number.isNaN(value) ? unknown : integers.format(value);
}

/** A rate per second: one digit below 100, compact above 100,000 so that columns keep their width. */
export function formatRate(value: number | null | undefined): string {
  if (value === null || value === undefined || Number.isNaN(value)) return unknown;
  if (value === 0) return "0";
  if (value < 100) return oneDigit.format(value);
  if (value < 100_000) return integers.format(value);
  if (value < 10_000_000) return `${oneDigit.format(value / 1_000)}k`;
  return `${oneDigit.format(value / 1_000_000)}M`;
}

const byteUnits = ["B", "kB", "MB", "GB", "TB", "PB"] as const;

/** Bytes in decimal units: 1 kB = 1,000 B. */
export function formatBytes(value: number | null | undefined): string {
  if (value === null || value === undefined || Number.isNaN(value)) return unknown;
  let rest = value;
  let unit = 0;
  while (rest >= 999.5 && unit < byteUnits.length - 1) {
    rest /= 1_000;
    unit += 1;
  }
  const digits = unit === 0 || rest >= 99.95 ? integers.format(rest) : oneDigit.format(rest);
  return `${digits} ${byteUnits[unit] ?? "B"}`;
}

/** `formatBytes` per second. */
export function formatByteRate(value: number | null | undefined): string {
  return value === null || value === undefined || Number.isNaN(value) ? unknown : `${formatBytes(value)}/s`;
}

/** Exact below 10,000, then abbreviated: 26k, 2.1M. */
export function formatCompact(value: number | null | undefined): string {
  if (value === null || value === undefined || Number.isNaN(value)) return unknown;
  if (value < 10_000) return integers.format(value);
  return value < 999_500 ? `${integers.format(value / 1_000)}k` : `${oneDigit.format(value / 1_000_000)}M`;
}

/** "1 partition", "3 partitions". */
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${formatInteger(count)} ${count === 1 ? one : many}`;
}

/** "3 topics", or "1 of 3 topics" for a filtered list. `total` is null while the list loads. */
export function shownOf(shown: number, total: number | null, one: string): string {
  if (total === null) return "Loading";
  return shown === total ? plural(total, one) : `${formatInteger(shown)} of ${plural(total, one)}`;
}

/** Kafka reports an unknown offset, epoch or size as a negative number. */
export function known(value: number): number | null {
  return value < 0 ? null : value;
}
