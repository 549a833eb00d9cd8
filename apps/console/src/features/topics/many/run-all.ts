/** The outcome of one item of a bulk action. A `waiting` item has not started yet. */
export interface Outcome {
  readonly state: "waiting" | "running" | "done" | "failed";
  /** What happened, in a sentence. */
  readonly text: string;
}

interface Run<Item> {
  /** Does one and says how it went; a rejection is a failure. */
  readonly act: (item: Item) => Promise<string>;
  readonly explain: (error: unknown) => string;
  readonly onOutcome: (item: Item, outcome: Outcome) => void;
  readonly atOnce: number;
  /** Nothing more is begun; what is under way ends. */
  readonly signal: AbortSignal;
}

/** Does all, a few at a time, in order; one that fails stops no other. */
export async function runAll<Item>(items: readonly Item[], run: Run<Item>): Promise<void> {
  const rest = items.values();
  const worker = async () => {
    for (const item of rest) {
      if (run.signal.aborted) return;
      run.onOutcome(item, { state: "running", text: "" });
      try {
        run.onOutcome(item, { state: "done", text: await run.act(item) });
      } catch (error) {
        run.onOutcome(item, { state: "failed", text: run.explain(error) });
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(run.atOnce, items.length) }, worker));
}
