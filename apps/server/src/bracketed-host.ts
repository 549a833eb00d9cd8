/** A host as a `Host` header has it: an IPv6 address is in brackets. Listeners and a bundle's settings omit them. */
export function bracketed(host: string): string {
  return host.includes(":") && !host.startsWith("[") ? `[${host}]` : host;
}
