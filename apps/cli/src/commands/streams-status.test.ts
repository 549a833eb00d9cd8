/** Runs the commands for Streams applications against a real broker. */
import { Admin } from "@vitrine/kafka-client";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { afterAll, expect, test } from "vitest";
import { FEW_COORDINATORS, startListeningBroker } from "../../../../packages/connect/test/one-broker.ts";
import {
  commitInside,
  createUnevenLogs,
  offsetAtTime,
  seededDraws,
} from "../../../../packages/connect/test/uneven-logs.ts";
import { STATUS_TOPIC, statusReport } from "../../../../packages/monitoring/test/streams-reports.ts";
import { commandRunner, words } from "../../test/command-runner.ts";
import { defineDataCommands } from "../definitions/data.ts";

const TOKEN = "token-of-the-tests";
const node = await startListeningBroker(FEW_COORDINATORS);
const { engine } = node;
const { run, close } = await commandRunner(
  defineDataCommands,
  { cluster: sharedCluster(engine), role: "gateway", guard: { clusterId: engine.clusterId, token: TOKEN } },
  ["--token", TOKEN],
);
afterAll(() => close().then(() => node.stop()));
const admin = new Admin(engine);
const logs = await createUnevenLogs(engine, seededDraws(1));

test("an application's description has each instance, task and operator", async () => {
  await node.write(
    STATUS_TOPIC,
    [statusReport(1), statusReport(2, "broken")].map((value) => ({ value })),
  );
  const summary = words("shop", "running", 2, "-", 15, 18, 1_500);
  expect((await run("streams list")).rows.slice(1)).toEqual([summary]);
  const { rows } = await run("streams describe shop");
  const age = expect.stringMatching(/^\d+s$/);
  expect(rows.filter(([first]) => !/^[A-Z]/.test(first!))).toEqual([
    summary,
    ["instance-1", "host-1", "71", "RUNNING", age, "-"],
    ["instance-2", "host-2", "72", "RUNNING", age, "broken"],
    words("0_1", "active", "instance-1", 0, "-", 4, 500),
    words("0_2", "active", "instance-2", 0, "-", 8, 1_000),
    words(0, "read", 300, "-", "unreadable=3"),
    words(0, "rekey", 270, "-", "late=6"),
    words(1, "reread", 240, "-", "-"),
    words(1, "count", 210, "-", "late=9"),
    words(1, "write", 180, "-", "-"),
  ]);
});

test("a reset rewinds the selected inputs and deletes internal topics, but not in a dry run", async () => {
  const committed = await commitInside(admin, seededDraws(2), "app", logs);
  const internal = ["app-a-changelog", "app-b-changelog"];
  for (const topic of internal) await node.write(topic, [{ value: 1 }]);
  const [orders, { timestampMs }] = [logs.filter(({ topic }) => topic === "orders"), logs[1]!.records[4]!];
  const options = `--input-topic orders --keep-topic ${internal[1]} --to ${new Date(timestampMs).toISOString()}`;
  const expected = [
    ["TOPIC", "PARTITION", "OLD-OFFSET", "NEW-OFFSET"],
    ...orders.map((log) => words(log.topic, log.partition, committed.get(log), offsetAtTime(log, timestampMs))),
    ...["DELETED-TOPIC", internal[0], "KEPT-TOPIC", internal[1]].map((cell) => [cell]),
  ];
  for (const mode of [" --dry-run", ""])
    expect((await run(`streams reset app ${options}${mode}`)).rows).toEqual(expected);
  await expect.poll(() => internal.filter((name) => engine.topic(name)), { interval: 2 }).toEqual([internal[1]]);
  await run("streams reset app --to yesterday", { exitCode: 1 });
});
