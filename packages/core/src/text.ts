export function upperFirst(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** `1 broker`, `2 brokers`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** A slice retains the whole string that it was cut from, and a client id may have 32 kB. */
export function detachedPrefix(text: string, charsMax: number): string {
  return text.slice(0, charsMax).split("").join("");
}

/** Quotes a shell argument if necessary. */
export function shellWord(text: string): string {
  return /^[A-Za-z0-9_.:@=,/+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
