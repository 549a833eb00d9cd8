/** The result of `work`, or null if it takes longer than `timeoutMs`. The work is not cancelled. */
export function waitAtMost<Result>(timeoutMs: number, work: Promise<Result>): Promise<Result | null> {
  const timeout = Promise.withResolvers<null>();
  const timer = setTimeout(timeout.resolve, timeoutMs, null);
  return Promise.race([work, timeout.promise]).finally(() => clearTimeout(timer));
}
