import { expect, test } from "vitest";
import { partitionState } from "@vitrine/kafka-client";
import { ViewEngine } from "../../live/test/view-engine.ts";

/** Broker 3 gave no sign for a minute. */
class QuietEngine extends ViewEngine {
  override ages(): ReadonlyMap<number, number> {
    return new Map([...super.ages(), [3, 60_000]]);
  }
}

test("who is silent is said where all are heard each second: in the gateway, not in a broker", () => {
  for (const [engine, silent] of [
    [new QuietEngine(), true],
    [new QuietEngine(1), false],
  ] as const) {
    engine.create("orders", 1);
    expect(partitionState(engine, "orders", 0).includes("broker 3 is not responding")).toBe(silent);
  }
});
