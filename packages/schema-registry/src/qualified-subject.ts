/**
 * Subjects in contexts: `orders-value` is in the default context, `:.staging:orders-value` in the context `.staging`.
 */

export const DEFAULT_CONTEXT = ".";
/** Settings and modes in this context apply to all contexts. */
export const GLOBAL_CONTEXT = ".__GLOBAL";

const QUALIFIED = /^:(\.[^:]*):(.*)$/s;

export function contextOf(subject: string): string {
  return QUALIFIED.exec(subject)?.[1] ?? DEFAULT_CONTEXT;
}

/** The name without its context. */
export function nameOf(subject: string): string {
  return QUALIFIED.exec(subject)?.[2] ?? subject;
}

/** The canonical subject name. An empty name denotes the context itself. */
function qualified(context: string, name: string): string {
  return context === DEFAULT_CONTEXT && name !== "" ? name : `:${context}:${name}`;
}

/** Qualifies the subject with `context`, unless it is already qualified. */
export function subjectIn(context: string, subject: string): string {
  return QUALIFIED.test(subject) ? qualified(contextOf(subject), nameOf(subject)) : qualified(context, subject);
}

/** The key of a context's own settings and mode. */
export function wholeContext(context: string): string {
  return qualified(context, "");
}

/** The prefix `:*:` matches every context. */
export function hasPrefix(subject: string, prefix: string): boolean {
  const everywhere = /^:\*:(.*)$/s.exec(prefix);
  if (everywhere !== null) return nameOf(subject).startsWith(everywhere[1]!);
  return contextOf(subject) === contextOf(prefix) && nameOf(subject).startsWith(nameOf(prefix));
}

/** Returns the validation error, or null. */
export function checkSubject(subject: string): string | null {
  const name = nameOf(subject);
  if (name === "") return "the subject name must not be empty";
  // oxlint-disable-next-line no-control-regex -- that is what they must not have
  if (/[\u0000-\u001F\u007F]/.test(name)) return "the subject name must not contain control characters";
  if (name === "__GLOBAL" || name === "__EMPTY") return `${name} is reserved and cannot be a subject name`;
  return null;
}
