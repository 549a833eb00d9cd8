import type { FailoverCases } from "./failover.ts";
import type { Target } from "./target.ts";

export function testConsumer(_target: () => Target): void {}

export const CONSUMER_FAILOVER: FailoverCases = {};
