/** One broker kill that the tests of all classes share, because a failover of Apache Kafka takes several seconds. */
import { beforeAll, test } from "vitest";
import type { Target } from "./target.ts";

const KILLED_BROKER = 2;

/** Starts work that depends on the broker and is in progress when it is killed. Returns the check to run afterwards. */
export type FailoverCase = (target: Target, killedBroker: number) => Promise<() => Promise<void>>;

/** Cases by test title. */
export type FailoverCases = Readonly<Record<string, FailoverCase>>;

/** The broker stays down, so these tests must come last. */
export function testFailover(target: () => Target, cases: FailoverCases): void {
  const checks = new Map<string, () => Promise<void>>();
  beforeAll(async () => {
    const start = async ([title, run]: [string, FailoverCase]) => checks.set(title, await run(target(), KILLED_BROKER));
    await Promise.all(Object.entries(cases).map(start));
    await target().killBroker(KILLED_BROKER);
  });
  for (const title of Object.keys(cases)) test.concurrent(title, () => checks.get(title)!());
}
