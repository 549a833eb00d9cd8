/** The status topic of a Streams application, in which all names and figures differ. */
import type { StatusReport } from "../src/streams/status-report.ts";

export const STATUS_TOPIC = "shop-streams-status";

const node = (name: string, kind: "source" | "processor" | "sink", topics: string[], stores: string[] = []) => ({
  name,
  label: name,
  kind,
  children: [],
  topics,
  stores,
});

/** Instance 1 or 2. Its counters are multiples of that number. */
export function statusReport(instance: number, lastError: string | null = null): StatusReport {
  const operator = (name: string, processed: number, dropped: Record<string, number> = {}) => ({
    name,
    processed: processed * instance,
    forwarded: 0,
    dropped: Object.entries(dropped).map(([reason, count]) => ({ reason, count: count * instance, last: null })),
  });
  const inputs = [{ topic: "orders", partition: instance, position: 1, lag: 4 * instance }];
  const stateBytes = 500 * instance;
  return {
    version: 1,
    instanceId: `instance-${instance}`,
    runId: "run",
    host: `host-${instance}`,
    pid: 70 + instance,
    state: "RUNNING",
    processingGuarantee: "at_least_once",
    lastError,
    uptimeMs: 1_000,
    statusIntervalMs: 600_000,
    subtopologies: [
      { id: 0, isGlobal: false, nodes: [node("read", "source", ["orders"]), node("rekey", "sink", ["shop-by-city"])] },
      {
        id: 1,
        isGlobal: false,
        nodes: [
          node("reread", "source", ["shop-by-city"]),
          node("count", "processor", [], ["counts", "unlogged"]),
          node("write", "sink", ["totals"]),
        ],
      },
    ],
    repartitionTopics: ["shop-by-city"],
    operators: [
      operator("read", 100, { unreadable: 1 }),
      operator("rekey", 90, { late: 2 }),
      operator("reread", 80),
      operator("count", 70, { late: 3 }),
      operator("write", 60),
    ],
    tasks: [
      { id: `0_${instance}`, subtopology: 0, state: "active", restore: null, inputs, streamTimeMs: 1, stateBytes },
    ],
    taskCounts: { active: 1, restoring: 0, standby: 0, global: 0 },
    stateBytes,
    lags: [
      { topic: "orders", lag: 4 * instance },
      { topic: "shop-by-city", lag: instance },
    ],
  };
}
