/** `alice` for `User:alice`. Other principal types keep their prefix. */
export function userName(principal: string): string {
  return principal.replace(/^User:/, "");
}

/** `User:alice` for `alice` or `User:alice`. */
export function userPrincipal(typed: string): string {
  return `User:${userName(typed.trim())}`;
}
