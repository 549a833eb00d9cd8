/** Compares the records read from the output topic with the input. Free of I/O. */

export interface Findings {
  /** Places (`partition:offset`) of input records that have no record in the output. */
  readonly missing: readonly string[];
  /** Those that have more than one. */
  readonly doubled: readonly string[];
  /** Values out of transactions that were aborted on purpose. */
  readonly aborted: readonly string[];
  /** Values that nobody wrote. */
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

/** One sentence for each kind of finding; none where all is as it should be. */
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
