/** Accepted spellings of each duration unit. */
const durationUnits: readonly (readonly [ms: number, spellings: string])[] = [
  [1, "ms msec millisecond milliseconds"],
  [1_000, "s sec secs second seconds"],
  [60_000, "m min mins minute minutes"],
  [3_600_000, "h hr hrs hour hours"],
  [86_400_000, "d day days"],
  [604_800_000, "w week weeks"],
];
const durationUnitsMs = new Map(
  durationUnits.flatMap(([ms, spellings]) => spellings.split(" ").map((word) => [word, ms])),
);

/** Some tools read `1M` as a month, and others as a minute. */
const MONTH_OR_MINUTE = /\d\s*M(?![a-zA-Z])/;

/**
 * Parses `7d`, `3 days`, `1.5 h`, `1 d 12 h`, `forever` or -1 to milliseconds; null if the text is invalid. Other
 * nonzero numbers need a unit, because they could mean seconds or milliseconds.
 */
export function parseDuration(text: string): number | null {
  if (MONTH_OR_MINUTE.test(text)) return null;
  const wanted = text.trim().toLowerCase();
  if (wanted === "for ever" || wanted === "forever" || wanted === "-1") return -1;
  if (wanted === "0") return 0;
  if (!/^(?:\d+(?:\.\d+)?\s*[a-z]+[\s,]*)+$/.test(wanted)) return null;
  let sum = 0;
  for (const [, amount, word] of wanted.matchAll(/(\d+(?:\.\d+)?)\s*([a-z]+)/g)) {
    const unitMs = durationUnitsMs.get(word!);
    if (unitMs === undefined) return null;
    sum += Number(amount) * unitMs;
  }
  const ms = Math.round(sum);
  return Number.isSafeInteger(ms) ? ms : null;
}

/** The error message for text that `parseDuration` rejects. */
export function durationError(text: string): string {
  if (MONTH_OR_MINUTE.test(text)) return "M could mean minutes or months. Use min, or days such as 30d.";
  const amount = text.trim();
  return /^\d+(\.\d+)?$/.test(amount)
    ? `Add a unit to ${amount}: ms, s, min, h or d.`
    : "Enter a duration such as 7d, 36 h, 3 days or 90s.";
}

const sizeUnits = new Map(
  Object.entries({
    "": 1,
    b: 1,
    k: 1e3,
    kb: 1e3,
    m: 1e6,
    mb: 1e6,
    g: 1e9,
    gb: 1e9,
    t: 1e12,
    tb: 1e12,
    kib: 1_024,
    mib: 1_048_576,
    gib: 1_073_741_824,
  }),
);

/** `512kB`, `1 MiB`, `1048588` (bytes); null when it is none of these. */
export function parseSize(text: string): number | null {
  const match = /^(\d+(?:\.\d+)?)\s*([a-z]*)$/.exec(text.trim().toLowerCase());
  const unit = sizeUnits.get(match?.[2] ?? "?");
  if (!match || unit === undefined) return null;
  const value = Math.round(Number(match[1]) * unit);
  return Number.isSafeInteger(value) ? value : null;
}
