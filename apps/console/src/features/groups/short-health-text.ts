/** The first clause of a group's health status, for lists. The group's page shows the full text. */
export function shortHealthText(text: string): string {
  return /^.*?(?=[:,;] |$)/.exec(text)?.[0] ?? text;
}
