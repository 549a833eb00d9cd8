/** The first clause of a group's health status, for lists. The group's page shows the full text. */
export function shortVerdict(verdict: string): string {
  return /^.*?(?=[:,;] |$)/.exec(verdict)?.[0] ?? verdict;
}
