import { expect, test } from "vitest";
import { describeLeaderReturn } from "./leader-return.ts";

test.each([
  [8, "true", "Leadership returns automatically within 5 min."],
  [9, "true", "An imbalance of up to 10% is not corrected automatically."],
  [0, "false", "Automatic leader rebalancing is off."],
])("a broker that leads %d partitions and lacks one, with rebalancing %s: %s", (leaders, isEnabled, text) => {
  const config = new Map([
    ["auto.leader.rebalance.enable", isEnabled],
    ["leader.imbalance.check.interval.seconds", "300"],
    ["leader.imbalance.per.broker.percentage", "10"],
  ]);
  const preview = { elected: [{ topic: "orders", partition: 0, from: 1, to: 2 }], unavailable: [] };
  expect(describeLeaderReturn([{ id: 2, leaders }], preview, config)).toBe(text);
});
