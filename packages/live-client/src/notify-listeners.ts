/**
 * Calls every listener even if one throws, so the connection and the other listeners continue. The exception is
 * reported as an uncaught error.
 */
export function notifyAll<Listener>(listeners: Iterable<Listener>, notify: (listener: Listener) => void): void {
  for (const listener of listeners)
    try {
      notify(listener);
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
