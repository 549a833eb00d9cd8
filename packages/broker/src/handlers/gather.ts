/** Calls `serve` for each item, and `onDone` with the results in the items' order once all have completed. */
export function gather<Item, Result>(
  items: readonly Item[],
  serve: (item: Item, complete: (result: Result) => void) => void,
  onDone: (results: Result[]) => void,
): void {
  const results: Result[] = [];
  let pending = items.length;
  if (pending === 0) return onDone(results);
  for (const [at, item] of items.entries())
    serve(item, (result) => {
      results[at] = result;
      if (--pending === 0) onDone(results);
    });
}
