/** Finds duplicate values in a request in one pass, because a request may contain a million entries. */
export function repeated<Value>(values: Iterable<Value>): ReadonlySet<Value> {
  const seen = new Set<Value>();
  const duplicates = new Set<Value>();
  for (const value of values) (seen.has(value) ? duplicates : seen).add(value);
  return duplicates;
}
