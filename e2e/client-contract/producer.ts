import type { FailoverCases } from "./failover.ts";
import type { Target } from "./target.ts";

export function testProducer(_target: () => Target): void {}

export const PRODUCER_FAILOVER: FailoverCases = {};
