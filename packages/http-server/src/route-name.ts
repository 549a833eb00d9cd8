/** Canonical route names, for allow lists. */

export const READ_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);

/** `GET /topics/:topic`. HEAD and the prefix `/v1` are variants of the same route. */
export function routeName(method: string, pattern: string): string {
  return `${method === "HEAD" ? "GET" : method} ${pattern.startsWith("/v1/") ? pattern.slice(3) : pattern}`;
}
