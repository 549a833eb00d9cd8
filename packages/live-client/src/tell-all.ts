/**
 * Calls every listener even if one throws, so the connection and the other listeners continue. The exception is
 * reported as an uncaught error.
 */
export function tellAll<Listener>(listeners: Iterable<Listener>, tell: (listener: Listener) => void): void {
  for (const listener of listeners)
    try {
      tell(listener);
    } catch (error) {
      report(error);
    }
}

function report(error: unknown): void {
  const { reportError } = globalThis as { readonly reportError?: (error: unknown) => void };
  if (reportError !== undefined) reportError(error);
  else
    queueMicrotask(() => {
      throw error;
    });
}
