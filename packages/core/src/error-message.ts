/** An error's message without its final period, for embedding in another message. */
export function errorMessageOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).replace(/(?<!\.)\.$/, "");
}
