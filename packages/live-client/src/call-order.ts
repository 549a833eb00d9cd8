let last = 0;

/** Numbers the application's calls in the order in which it made them. A browser's clock is too coarse for that. */
export function nextCallNumber(): number {
  return ++last;
}
