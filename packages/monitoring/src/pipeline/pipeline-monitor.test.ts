/** Reads applications and queues from a real broker, as the gateway's polls do. */
import { ContainedErrors } from "@vitrine/core";
import { Admin } from "@vitrine/kafka-client";
import { Queues } from "@vitrine/queues";
import { afterAll, expect, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../connect/test/one-broker.ts";
import { STATUS_TOPIC, statusReport } from "../../test/streams-reports.ts";
import { stagesOf } from "../flow/stages.ts";
import { StatusReader } from "../streams/status-reader.ts";
import { remoteQuery, reportedQuery } from "./observed-topologies.ts";
import { PipelineMonitor } from "./pipeline-monitor.ts";

const node = await startBroker(FEW_COORDINATORS);
const { engine } = node;
const closing = new AbortController();
afterAll(() => node.stop());
afterAll(() => closing.abort());
const reports = [statusReport(1), statusReport(2, "broken\n  at a line")];
await node.write(
  STATUS_TOPIC,
  reports.map((value) => ({ value })),
);
for (const topic of ["shop-counts-changelog", "jobs", "empty-streams-status"]) await node.write(topic, [{ value: 1 }]);

test("an application has its external topics and totals, and a queue its settings", async () => {
  await new Queues(engine).put(new Admin(engine), "mail", { topic: "jobs", dead_letter_topic: "failed" });
  const monitor = new PipelineMonitor(engine, {
    errors: new ContainedErrors({ nowMs: () => performance.now() }),
    closing: closing.signal,
    withDeadLetterError: (_engine, queue) => queue,
    serviceReports: undefined,
    isGateway: false,
  });
  const snapshot = await monitor.read(engine);
  const topics = {
    sourceTopics: ["orders"],
    sinkTopics: ["totals"],
    internalTopics: ["shop-by-city", "shop-counts-changelog", STATUS_TOPIC],
  };
  const skipped = Object.entries({ unreadable: 3, late: 15 }).map(([reason, count]) => ({
    reason,
    count,
    last: null,
    message: null,
  }));
  expect(snapshot.applications).toEqual([
    {
      group: "shop",
      state: "running",
      isStale: false,
      error: "broken",
      liveInstances: 2,
      lag: 15,
      processed: 300,
      skipped,
      ...topics,
    },
  ]);
  expect(stagesOf(snapshot)).toMatchObject([
    { kind: "streams", name: "shop", inputs: ["orders"], outputs: ["totals"], internalTopics: topics.internalTopics },
    { kind: "queue", name: "mail", detail: "0 workers", inputs: ["jobs"], outputs: [], deadLetterTopic: "failed" },
  ]);

  const application = snapshot.applications[0]!;
  const remote = remoteQuery({ ...application, group: "sql-a-CSAS_1-2-x9" }, "sql-a-");
  expect(remote).toMatchObject({ id: "CSAS_1-2", state: "RUNNING", error: null, isStale: false, ...topics });
  const notices = ["late", "other"].map((reason) => ({ reason, message: `about ${reason}` }));
  expect(reportedQuery({ ...remote, notices }, application).skipped.map(({ message }) => message)).toEqual([
    null,
    "about late",
  ]);
});

test("a reader continues after its last report, also if the topic's start has passed it", async () => {
  const reader = new StatusReader();
  const instances = async () =>
    JSON.stringify(await reader.read(engine, engine.topic(STATUS_TOPIC)!)).match(/instance-\d/g);
  expect(new Set(await instances())).toEqual(new Set(["instance-1", "instance-2"]));
  await node.write(
    STATUS_TOPIC,
    [3, 4].map((instance) => ({ value: statusReport(instance) })),
  );
  await new Admin(engine).deleteRecords({ topic: STATUS_TOPIC, partition: 0 }, 3);
  expect(new Set(await instances())).toEqual(new Set(["instance-1", "instance-2", "instance-4"]));
});
