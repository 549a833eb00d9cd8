/**
 * Every release must open what earlier ones stored. Each folder of `testdata/stored` was written once and never
 * changes. When a format changes, add a folder by running this file with STORED_DATA_FOLDER set to a new name.
 */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { afterAll, describe, expect, test } from "vitest";
import { startTask } from "../../test/test-task.ts";
import { graphOf } from "../core/topology-registry.ts";
import { assignGroup } from "../group/assignment/group-leader.ts";
import { layoutOf } from "../group/assignment/task-layout.ts";
import { readAssignmentData, readSubscriptionData, writeUserData } from "../group/assignment/user-data.ts";
import { JoinWindows, serdes, SessionWindows, Stores, StreamsBuilder, Suppressed, TimeWindows } from "../index.ts";
import { decodeProgress, encodeProgress } from "../runtime/commit-metadata.ts";
import { StatusCollector } from "../status/status-collector.ts";
import { encodeReport } from "../status/status-publisher.ts";
import { openTaskDatabase } from "./task-database.ts";

const ROOT = join(import.meta.dirname, "../../testdata/stored");
const POSITIONS = [{ topic: "app-counts-changelog", partition: 3, topicId: "id", offset: 7, caughtUpMs: 1_000 }];
const SUBSCRIPTION = {
  processId: "process",
  endpoint: "host:1",
  topologyId: "topology",
  promised: ["0_0"],
  positions: [["0_0", 7, null]],
} as const;

const scratch = mkdtempSync(join(tmpdir(), "vitrine-stored-"));
afterAll(() => rmSync(scratch, { recursive: true }));

/** Has a store of every kind. Its generated store names are part of the stored data too. */
function topology() {
  const builder = new StreamsBuilder();
  const to = { key: serdes.json<unknown>(), value: serdes.json<unknown>() };
  const left = builder.stream<string, number>("left");
  const grouped = left.groupByKey();
  grouped.count({ store: "counts" }).toStream().to("counts", to);
  const windows = grouped.windowedBy(TimeWindows.ofSizeWithNoGrace(100)).count();
  windows.suppress(Suppressed.untilWindowCloses()).toStream().to("windows", to);
  grouped.windowedBy(SessionWindows.ofInactivityGapWithNoGrace(50)).count().toStream().to("sessions", to);
  const prices = builder.table("prices", { store: "prices", historyRetentionMs: 1_000 });
  left.join(prices, (value, price) => [value, price], { gracePeriodMs: 30 }).to("priced", to);
  const joinWindows = JoinWindows.ofTimeDifferenceWithNoGrace(50);
  left.outerJoin(builder.stream("right"), (value, other) => [value, other], joinWindows).to("joined", to);
  const store = Stores.keyValueStore("previous");
  left
    .process(
      () => ({
        process(record, context) {
          context.forward({ ...record, value: context.getStateStore(store).get(record.key) });
          context.getStateStore(store).put(record.key, record.value);
        },
      }),
      { stores: [store] },
    )
    .to("previous", to);
  return builder.build();
}

function write(folder: string): void {
  mkdirSync(folder);
  const save = (name: string, data: string | Uint8Array) => writeFileSync(join(folder, name), data);
  const storage = openTaskDatabase(join(scratch, "new.sqlite"));
  const { task, add } = startTask(topology(), {}, { storage });
  add("prices", "é", "10", 1);
  add("prices", "é", "20", 15);
  add("left", "é", "1", 10);
  add("right", "alone", "2", 12);
  task.process(Infinity);
  task.flush();
  storage.commit(POSITIONS);
  storage.close();
  save("task.sqlite.gz", gzipSync(readFileSync(storage.path)));
  save("commit-metadata.txt", encodeProgress(10, task.progress));
  const plan = graphOf(topology()).plan("app");
  const userData = writeUserData(SUBSCRIPTION);
  const member = { memberId: "member", instanceId: null, topics: [], owned: [], generation: 1, userData };
  const settings = { numStandbyReplicas: 0, acceptableRecoveryLag: 0, maxWarmupReplicas: 1 };
  const layout = layoutOf(plan, () => 1);
  save("subscription.txt", userData);
  save("assignment.txt", assignGroup([member], layout, "topology", settings).assignments.get("member")!.userData);
  const identity = { instanceId: "process", processingGuarantee: "at_least_once", statusIntervalMs: 2_000 };
  const tasks = [{ task, state: "active", stateBytes: 1 } as const];
  const report = new StatusCollector(plan, identity).report({ state: "RUNNING", tasks, lag: () => 0 });
  save("status-report.txt", encodeReport({ ...report, host: "host" }));
}

const newFolder = process.env["STORED_DATA_FOLDER"];
if (newFolder !== undefined) write(join(ROOT, newFolder));

// The package `http-api` reads the status reports.
describe.each(readdirSync(ROOT))("the stored data in %s", (name) => {
  const read = (file: string) => readFileSync(join(ROOT, name, file));

  test("a task continues from its file and its commit metadata", () => {
    const path = join(scratch, `${name}.sqlite`);
    writeFileSync(path, gunzipSync(read("task.sqlite.gz")));
    const storage = openTaskDatabase(path);
    expect(storage.positions()).toEqual(POSITIONS);
    const progress = decodeProgress(read("commit-metadata.txt").toString())!;
    expect(progress).toMatchObject({ partitionTimeMs: 10, streamTimeMs: 15 });
    const { task, add, takeSent } = startTask(topology(), {}, { storage, progress });
    add("right", "é", "3", 20);
    add("left", "é", "4", 30);
    add("left", "later", "5", 500);
    task.process(Infinity);
    task.flush();
    storage.close();
    expect(
      takeSent()
        .filter((row) => !row.includes("later"))
        .toSorted(),
    ).toEqual([
      'counts "é"=2',
      'joined "alone"=[null,2]',
      'joined "é"=[1,3]',
      'joined "é"=[4,3]',
      'previous "é"=1',
      'priced "é"=[1,10]',
      'priced "é"=[4,20]',
      'sessions {"key":"é","window":{"startMs":10,"endMs":10}}=null',
      'sessions {"key":"é","window":{"startMs":10,"endMs":30}}=2',
      'windows {"key":"é","window":{"startMs":0,"endMs":100}}=2',
    ]);
  });

  test("the group's user data is accepted", () => {
    expect(readSubscriptionData(read("subscription.txt"))).toMatchObject(SUBSCRIPTION);
    expect(readAssignmentData(read("assignment.txt"))).toMatchObject({
      instances: [{ processId: "process", endpoint: "host:1", activeTasks: ["0_0"] }],
    });
  });
});
