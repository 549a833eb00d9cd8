import { expect, test } from "vitest";
import { ViewEngine } from "../../../monitoring/test/view-engine.ts";
import { partitionState } from "./write-failures.ts";

/** Broker 3 has not responded for a minute. */
class QuietEngine extends ViewEngine {
  override ages(): ReadonlyMap<number, number> {
    return new Map([...super.ages(), [3, 60_000]]);
  }
}

test("only the gateway reports an unresponsive broker, because only it has contact with all brokers every second", () => {
  for (const [engine, silent] of [
    [new QuietEngine(), true],
    [new QuietEngine(1), false],
  ] as const) {
    engine.create("orders", 1);
    expect(partitionState(engine, "orders", 0).includes("broker 3 is not responding")).toBe(silent);
  }
});
