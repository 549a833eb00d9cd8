/** Bounded by the limits on requests and readers. */
const waiting: (() => void)[] = [];

/**
 * For work that is done in slices. One caller in the process continues per turn of the event loop, so other requests
 * wait for one slice, however many callers there are.
 */
export function takeTurn(): Promise<void> {
  return new Promise((resolve) => {
    if (waiting.push(resolve) === 1) setImmediate(nextTurn);
  });
}

function nextTurn(): void {
  waiting.shift()!();
  if (waiting.length > 0) setImmediate(nextTurn);
}
