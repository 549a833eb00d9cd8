import type { ObservedApplication, ServiceReport } from "@vitrine/api";
import type { Visibility } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { ConnectStatuses, findStatusTopic } from "@vitrine/api/connect-statuses";
import { mergePipeline, type PipelineParts } from "./merge-pipeline.ts";
import { PolledItems } from "./polled-items.ts";
import { visiblePipeline } from "./visible-pipeline.ts";

const polled = <Value>(...values: Value[]) => ({
  items: values.map((value) => ({ value, isStale: false })),
  missing: 0,
});
const NONE = polled<never>();
const PREFIX = "_vitrine-sql-a-b-";
const merge = (parts: Partial<PipelineParts>) =>
  mergePipeline(
    { services: NONE, groups: NONE, statuses: NONE, applications: NONE, queues: NONE, sqlPrefixes: [PREFIX], ...parts },
    1,
  );
const APPLICATION: ObservedApplication = {
  group: `${PREFIX}CSAS_X_1-0a0b0c0d`,
  state: "running",
  isStale: false,
  error: null,
  liveInstances: 1,
  lag: 0,
  sourceTopics: ["in"],
  sinkTopics: ["out"],
  internalTopics: [],
  processed: 3,
  skipped: [{ reason: "unreadable", count: 2, last: null, message: null }],
};

function sqlService(state: ServiceReport["state"]) {
  const { group, sourceTopics, sinkTopics } = APPLICATION;
  const notices = [{ reason: "unreadable", message: "quoted record" }];
  const query = { id: "X", state: "RUNNING", error: null, group, sourceTopics, sinkTopics, notices } as const;
  return polled<ServiceReport[]>([
    { name: "ksql", title: "SQL", state, reason: null, sql: { groupPrefix: PREFIX, queries: [query] } },
  ]);
}

function failedSink(): ConnectStatuses {
  const statuses = new ConnectStatuses();
  statuses.apply("status-connector-a-1", '{"state":"RUNNING","worker_id":"w:1"}');
  statuses.apply("status-task-a-1-0", '{"state":"FAILED","worker_id":"w:1","trace":"java.io.IOException: s3cr3t"}');
  statuses.apply("status-task-a-1-0", '{"state":"UNASSIGNED","worker_id":"earlier:1"}');
  statuses.apply("status-topic-in:connector-a-1", "{}");
  for (const invalid of ["{", "null", '{"state":7}']) statuses.apply("status-connector-b", invalid);
  return statuses;
}

test("PL2: a hung read delays no other and is not repeated, and its item becomes stale", async () => {
  const hung = Promise.withResolvers<string>();
  const reads: string[] = [];
  const items = new PolledItems(
    async (name) => {
      reads.push(name);
      if (name === "broken") throw new Error(name);
      return name === "slow" && reads.length > 1 ? hung.promise : name;
    },
    () => {},
  );
  await items.poll(["slow"], 0);
  const polls = [1_000, 2_000].map((nowMs) => items.poll(["slow", "other", "broken"], nowMs));
  await expect.poll(() => items.at(2_000)).toEqual(polled("other", "slow"));
  expect(items.at(7_000)).toMatchObject({ items: [{ isStale: false }, { value: "slow", isStale: true }], missing: 1 });
  expect(reads.filter((name) => name === "slow")).toHaveLength(2);
  hung.resolve("new");
  await Promise.all(polls);
  expect(items.at(8_000).items).toEqual(polled("other", "new").items);
});

test("PL3: items beyond the limit are counted as a gap", async () => {
  const items = new PolledItems(
    async (group) => ({ ...APPLICATION, group }),
    () => {},
  );
  await items.poll(
    Array.from({ length: 503 }, (_, index) => `app-${index}`),
    0,
  );
  const { applications, gaps } = merge({ applications: items.at(0) });
  expect(applications).toHaveLength(500);
  expect(gaps).toEqual([{ list: "applications", reason: expect.stringMatching(/^3 of/) }]);
});

test.each(["running", "stopped", "unreachable"] as const)("PL4, PL6: a query of a %s service", (state) => {
  expect(merge({ services: sqlService(state), applications: polled(APPLICATION) })).toMatchObject({
    queries: [
      { id: "X", isStale: state !== "running", processed: 3, skipped: [{ count: 2, message: "quoted record" }] },
    ],
    applications: [],
  });
});

test("PL5: the connectors of other workers are shown without their error messages", () => {
  const statuses = failedSink();
  const withWorkers = (state: string) => {
    const workers = { group: "workers", state, type: "classic", protocolType: "connect", coordinator: 1 };
    const groups = [workers, { ...workers, group: "connect-a-1", protocolType: "consumer" }];
    return merge({ statuses: polled(statuses), groups: polled({ groups, unavailable: [] }) });
  };
  const error = "java.io.IOException: the REST API of worker w:1 has the error message";
  expect(withWorkers("Stable").connectors).toMatchObject([
    { name: "a-1", type: "sink", isStale: false, topics: ["in"], tasks: [{ id: 0, state: "FAILED", error }] },
  ]);
  expect(withWorkers("Empty")).toMatchObject({ services: [{ state: "stopped" }], connectors: [{ isStale: true }] });
  statuses.apply("status-connector-a-1", null);
  expect(withWorkers("Empty")).toMatchObject({ services: [], connectors: [] });
});

test("PL7: a query of another server is stale once it is silent", () => {
  const silent = { ...APPLICATION, state: "silent", liveInstances: 0 } as const;
  const applications = polled<ObservedApplication>(APPLICATION, silent, { ...silent, state: "failed" });
  expect(merge({ applications }).queries).toMatchObject([
    { id: "CSAS_X_1", state: "RUNNING", isStale: false },
    { isStale: true },
    { state: "ERROR", isStale: false },
  ]);
});

test("PL8: resources need DESCRIBE, and their errors need READ", () => {
  const applications = polled(APPLICATION, { ...APPLICATION, group: "app" });
  const all = merge({ services: sqlService("running"), statuses: polled(failedSink()), applications });
  const seenWith = (seesCluster: boolean, canSee: Visibility["canSee"]) =>
    visiblePipeline({ seesCluster, seesClusterConfig: false, canSee }, all);
  expect(seenWith(true, () => true)).toEqual(all);
  expect(seenWith(false, () => true)).toMatchObject({ services: [], connectors: [], queries: [{}] });
  expect(seenWith(true, (_type, name) => name !== "in")).toMatchObject({ connectors: [], queries: [] });
  const described = seenWith(true, (type) => type === "topic");
  expect(described).toMatchObject({ connectors: [{}], queries: [{}], applications: [] });
  expect(JSON.stringify(described)).not.toMatch(/quoted record|IOException/);
});

test("PL5: workers with another status topic are a gap", () => {
  const workers = { group: "workers", state: "Stable", type: "classic", protocolType: "connect", coordinator: 1 };
  const groups = polled({ groups: [workers], unavailable: [] });
  expect(merge({ groups }).gaps).toMatchObject([{ list: "connectors" }]);
  expect(merge({ groups, statuses: polled(failedSink()) }).gaps).toEqual([]);
});

test("PL5 the status topic is found under the common variants of its name, unless that is ambiguous", () => {
  const variants = ["docker-connect-status", "_connect-status", "connect-cluster-status", "my_connect_statuses"];
  for (const name of variants)
    expect(findStatusTopic(["connection-status", "disconnect-status", name])).toEqual([name]);
  expect(findStatusTopic(variants)).toEqual([]);
  expect(findStatusTopic([...variants, "connect-status"])).toEqual(["connect-status"]);
});
