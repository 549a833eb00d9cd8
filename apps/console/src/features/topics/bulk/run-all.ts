/** The outcome of one item of a bulk action. A `waiting` item has not started yet. */
export interface Outcome {
  readonly state: "waiting" | "running" | "done" | "failed";
  readonly text: string;
}

interface Run<Item> {
  /** Processes one item and returns its result message. Rejects on failure. */
  readonly execute: (item: Item) => Promise<string>;
  readonly explain: (error: unknown) => string;
  readonly onOutcome: (item: Item, outcome: Outcome) => void;
  readonly concurrency: number;
  /** Stops starting new items. Those in progress finish. */
  readonly signal: AbortSignal;
}

/** Processes the items in order with limited concurrency. A failure does not stop the others. */
export async function runAll<Item>(items: readonly Item[], run: Run<Item>): Promise<void> {
  const rest = items.values();
  const worker = async () => {
    for (const item of rest) {
      if (run.signal.aborted) return;
      run.onOutcome(item, { state: "running", text: "" });
      try {
        run.onOutcome(item, { state: "done", text: await run.execute(item) });
      } catch (error) {
        run.onOutcome(item, { state: "failed", text: run.explain(error) });
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(run.concurrency, items.length) }, worker));
}
