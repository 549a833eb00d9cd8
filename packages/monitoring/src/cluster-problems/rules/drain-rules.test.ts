import type { PartitionInfo } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { asAdvice } from "./advice.ts";
import { drainFindings } from "./drain-rules.ts";

const LOWERED = { replicas: [1, 2], intendedReplication: 3 };

test.each<[string[], Partial<PartitionInfo>, RegExp]>([
  [[], LOWERED, /it, add 1 broker, then run vitrine brokers balance --execute\./],
  [["cordoned fenced"], LOWERED, /it, start broker 3, then run vitrine brokers drain 3 --cancel, then/],
  [["cordoned", ""], LOWERED, /it, run vitrine brokers balance/],
  [["cordoned", "full"], LOWERED, /it, run vitrine brokers drain 3 --cancel, then run/],
  [["full"], LOWERED, /it, free disk space on broker 3, then run/],
  [[""], { ...LOWERED, replicas: [1, 2, 3], adding: [3] }, /it, run vitrine brokers balance/],
  [["cordoned"], { replicas: [1, 3] }, /finish it with vitrine brokers drain 3\.$/],
  [["cordoned"], { replicas: [1, 2, 3] }, /drain 3 --fewer-replicas\.$/],
  [["cordoned"], { ...LOWERED, replicas: [1, 2, 3], removing: [3] }, /^$/],
])("PB85 PB86 with two brokers and %j, the advice for %j is %s", (others, partition, advice) => {
  const brokers = ["", "", ...others].map((state, at) => ({
    id: at + 1,
    disk_free: state.includes("full") ? 630 * 2 ** 20 : null,
    fenced: state.includes("fenced"),
    ...(state.includes("cordoned") && { cordoned: true as const }),
  }));
  const findings = [...drainFindings(brokers, [{ name: "t", partitions: [partition as PartitionInfo] }], brokers)];
  expect(findings.map(({ nextStep }) => asAdvice(nextStep).text).join()).toMatch(advice);
});
