/** Size limits of errors, which quote schemas and values of any size (SR62). */

const MESSAGE_MAX_CHARS = 1_000;
/** Incompatibilities in one response. */
export const DIFFERENCES_MAX = 50;

/** Keeps both ends: a message starts with a path and ends with the reason. */
export function truncated(message: string): string {
  if (message.length <= MESSAGE_MAX_CHARS) return message;
  const half = MESSAGE_MAX_CHARS / 2;
  return `${message.slice(0, half)} ... ${message.slice(-half)}`.toWellFormed();
}
