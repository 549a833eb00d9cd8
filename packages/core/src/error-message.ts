/** An error's message, for use at the end of a sentence. Kafka's messages end with a period; ours do not. */
export function errorMessageOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).replace(/(?<!\.)\.$/, "");
}
