/** Compares the records read from the output topic with the input. Free of I/O. */

export interface Findings {
  /** The input records, as `partition:offset`, that are absent from the output. */
  readonly missing: readonly string[];
  /** The input records that appear more than once. */
  readonly duplicated: readonly string[];
  /** Values from deliberately aborted transactions. */
  readonly aborted: readonly string[];
  /** Values that match no input record. */
  readonly unknown: readonly string[];
}

/** `ends`: the end offset of each input partition. Every offset below must be in the output exactly once. */
export function compareOutput(ends: readonly number[], values: readonly string[]): Findings {
  const seen = ends.map((end) => new Uint8Array(end));
  const [missing, duplicated, aborted, unknown]: [string[], string[], string[], string[]] = [[], [], [], []];
  for (const value of values) {
    if (value.startsWith("aborted ")) {
      aborted.push(value);
      continue;
    }
    const [partition, offset] = value.split(":").map(Number) as [number, number];
    const count = seen[partition]?.[offset];
    if (count === undefined) unknown.push(value);
    else if (count > 0) duplicated.push(value);
    else seen[partition]![offset] = 1;
  }
  for (const [partition, counts] of seen.entries())
    for (const [offset, count] of counts.entries()) if (count === 0) missing.push(`${partition}:${offset}`);
  return { missing, duplicated, aborted, unknown };
}

const SHOWN_MAX = 5;

/** Returns one message for each kind of anomaly found. */
export function problemsIn(findings: Findings): string[] {
  const kinds = [
    ["are lost", findings.missing],
    ["are duplicated", findings.duplicated],
    ["are from an aborted transaction", findings.aborted],
    ["are not in the input", findings.unknown],
  ] as const;
  return kinds.flatMap(([what, records]) => {
    if (records.length === 0) return [];
    const more = records.length > SHOWN_MAX ? ", ..." : "";
    return [`${records.length} records ${what}: ${records.slice(0, SHOWN_MAX).join(", ")}${more}`];
  });
}
