/** Compares the records read from the output topic with the input. Free of I/O. */

export interface Findings {
  /** The input records, as `partition:offset`, that are absent from the output. */
  readonly missing: readonly string[];
  /** The input records that appear more than once. */
  readonly doubled: readonly string[];
  /** Values from deliberately aborted transactions. */
  readonly aborted: readonly string[];
  /** Values that match no input record. */
  readonly strange: readonly string[];
}

/** `ends`: the end offset of each input partition. Every offset below must be in the output exactly once. */
export function judge(ends: readonly number[], values: readonly string[]): Findings {
  const seen = ends.map((end) => new Uint8Array(end));
  const [missing, doubled, aborted, strange]: [string[], string[], string[], string[]] = [[], [], [], []];
  for (const value of values) {
    if (value.startsWith("aborted ")) {
      aborted.push(value);
      continue;
    }
    const [partition, offset] = value.split(":").map(Number) as [number, number];
    const count = seen[partition]?.[offset];
    if (count === undefined) strange.push(value);
    else if (count > 0) doubled.push(value);
    else seen[partition]![offset] = 1;
  }
  for (const [partition, counts] of seen.entries())
    for (const [offset, count] of counts.entries()) if (count === 0) missing.push(`${partition}:${offset}`);
  return { missing, doubled, aborted, strange };
}

const SHOWN_MAX = 5;

/** Returns one message for each kind of anomaly found. */
export function problemsIn(findings: Findings): string[] {
  const kinds = [
    ["are lost", findings.missing],
    ["are duplicated", findings.doubled],
    ["are from an aborted transaction", findings.aborted],
    ["are not in the input", findings.strange],
  ] as const;
  return kinds.flatMap(([what, places]) => {
    if (places.length === 0) return [];
    const more = places.length > SHOWN_MAX ? ", ..." : "";
    return [`${places.length} records ${what}: ${places.slice(0, SHOWN_MAX).join(", ")}${more}`];
  });
}
