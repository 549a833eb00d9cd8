import type { FailoverCases } from "./failover.ts";
import type { Target } from "./target.ts";

export function testAdmin(_target: () => Target): void {}

export const ADMIN_FAILOVER: FailoverCases = {};
