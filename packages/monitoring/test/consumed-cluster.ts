/** A gateway's live state and problem list on a fake clock. The test restores the timers and mocks. */
import { commitColumns, coordinatedColumns, fetcherColumns, groupColumns, type GroupEvent } from "@vitrine/api";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { vi } from "vitest";
import { Lookups } from "../src/cluster-problems/lookups.ts";
import { ProblemMonitor } from "../src/cluster-problems/problem-monitor.ts";
import { EMPTY_PIPELINE } from "../src/pipeline/pipeline-source.ts";
import { ViewEngine } from "./view-engine.ts";

/** Two partitions of 1,000 records, which each receive one more per second. */
export function cluster(readPipeline = async () => EMPTY_PIPELINE) {
  vi.useFakeTimers({ now: 1e12, toFake: ["Date", "performance"] });
  vi.spyOn(Lookups.prototype, "nextRecords").mockImplementation((waits) => {
    for (const wait of waits) wait.next = { offset: wait.at.committed, timestampMs: wait.sinceMs };
  });
  const engine = new ViewEngine();
  engine.create("orders", 2);
  // Brokers with an HTTP port are expected to send reports about their processes.
  for (const id of [1, 2, 3]) engine.setBroker(id, { httpPort: 0 });
  const live = new LiveCluster({ engine, version: "t", run: "r" });
  const options = { readPipeline, pipelineIntervalMs: 0, isAlwaysOn: true };
  const monitor = (live.problems = new ProblemMonitor(live, options));
  live.watch({ kind: "groups" });
  live.groups.take(1, "coordinators", [0, 0]);
  let end = 1_000;
  const problems = () => monitor.list(undefined).problems.filter(({ resource }) => resource.type === "group");
  const pass = (seconds: number, each?: (end: number) => void) => {
    for (let second = 0; second < seconds; second++) {
      vi.advanceTimersByTime(1_000);
      each?.(end);
      const log = { logStart: 0, highWatermark: ++end, lastStableOffset: end };
      const rest = { leaderEpoch: 0, replicas: [], sizeBytes: 0, inMsgs: 0, inBytes: 0 };
      for (const partition of [0, 1]) live.partitions.setPositions("orders", partition, { ...log, ...rest });
      live.second();
    }
    return problems().map(({ severity, kind }) => `${severity} ${kind}`);
  };
  const join = (group: string, overrides: object = {}) => {
    const [of, client, since] = [{ group, coordinator_epoch: 0 }, { client_id: "app", host: "/h" }, Date.now()];
    const setMembers = (...members: object[]) => {
      const kind = { type: "classic", protocol_type: "consumer", protocol: null, last_topics: ["orders"] };
      const state = { state: members.length > 0 ? "Stable" : "Empty", state_since: Date.now(), generation: 1 } as const;
      const fields = { ...of, ...kind, ...state, coordinator_partition: 0, members: JSON.stringify(members) };
      live.groups.take(1, "coordinated", coordinatedColumns.row(fields));
    };
    const member = `${group}-${since}`;
    setMembers({ member_id: member, ...client, topics: ["orders"], assigned: { orders: [0, 1] }, ...overrides });
    return {
      setMembers,
      row: () => groupColumns.fields(live.tables.get("groups", group)!),
      fetch(start: number, fetching: boolean) {
        const at = { topic_id: engine.topic("orders")!.topicId, partitions: [0, 1], starts: [start, start] };
        const row = fetcherColumns.row({ id: member, broker: 1, ...client, ...at, since, fetching });
        live.tables.set("fetchers", member, row);
      },
      commit(...offsets: number[]) {
        const at = { partitions: [0, 1], offsets, commit_ts: [Date.now(), Date.now()], metadata: ["", ""] };
        live.groups.take(1, "commits", commitColumns.row({ ...of, topic: "orders", ...at }));
      },
      leave(reason = "left") {
        live.publish([{ type: "group", group, change: "member-left", member, reason } as GroupEvent]);
        setMembers();
      },
    };
  };
  return { engine, live, monitor, pass, join, problems };
}
