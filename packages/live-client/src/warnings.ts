const WARNINGS_MAX = 100;
const warned = new Set<string>();

/** A hook or a store would otherwise repeat its warning for each render or reconnect. */
export function warnOnce(message: string | undefined): void {
  if (!message || warned.has(message) || warned.size === WARNINGS_MAX) return;
  warned.add(message);
  console.warn(`Vitrine: ${message}`);
}
