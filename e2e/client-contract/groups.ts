import type { FailoverCases } from "./failover.ts";
import type { Target } from "./target.ts";

export function testGroups(_target: () => Target): void {}

export const GROUPS_FAILOVER: FailoverCases = {};
