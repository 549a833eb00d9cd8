/** Drains that are undone, interrupted or simultaneous. The tests run the commands that `vitrine status` prints. */
import type { BrokerSummary, ReassignmentPlan } from "@vitrine/api";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";

const SLOW = { timeout: 90_000 };
const POLL = { timeout: 40_000, interval: 500 };
const { run, start } = await commandLine(() => ({}));

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster();
  await createTopic(cluster, "orders", { partitions: 6 });
  await produce(cluster, "orders", "kept", "partition=0");
}, SLOW.timeout);
afterEach(async () => {
  await expect.poll(problems, POLL).not.toMatch(/drain/);
  expect(await valuesOf(cluster, "orders", 0)).toEqual(["kept"]);
}, SLOW.timeout);
afterAll(() => cluster?.stop());

const attempt = (command: string) => run([...command.split(" "), "--data-dir", cluster.dataDir]);
const problems = async () => JSON.stringify(await cluster.json("/cluster/problems"));
const reassign = (body: object, query = "") =>
  callJson<ReassignmentPlan>(cluster, "POST", `/reassignments${query}`, body);

async function vitrine(command: string): Promise<string> {
  const { code, stdout, stderr } = await attempt(command);
  expect(code, stdout + stderr).toBe(0);
  expect(stderr).not.toContain("has not recorded");
  return stdout;
}

async function factors(topic = "orders"): Promise<number[]> {
  return [...new Set((await describeTopic(cluster, topic)).partitions.map(({ replicas }) => replicas.length))];
}

async function cordoned(): Promise<number[]> {
  return (await cluster.json<{ data: BrokerSummary[] }>("/brokers")).data.flatMap((one) =>
    one.cordoned ? one.id : [],
  );
}

/** Runs the commands from `phrase` to the end of its sentence. */
async function follow(phrase: string): Promise<string> {
  await expect.poll(problems, POLL).toContain(phrase);
  const sentence = (await vitrine("status")).split(phrase)[1]!.split(/\.\s/)[0]!;
  let output = "";
  for (const [, command] of sentence.matchAll(/`[^`]*?(brokers [^`]+?) --data-dir[^`]*`/g))
    output += await vitrine(command!);
  return output;
}

test("PB86 two drains in a row are undone, also for an internal topic that was created meanwhile", SLOW, async () => {
  await vitrine("brokers drain 3 --fewer-replicas");
  await callJson(cluster, "PUT", "/groups/couriers/offsets", { orders: { 0: 0 } });
  await vitrine("brokers drain 2 --fewer-replicas");
  await vitrine("wait --allow-downtime");
  await vitrine("brokers drain 2 --cancel");
  expect(await vitrine("brokers balance --execute")).toContain("cannot be restored until");
  expect(await factors()).toEqual([2]);
  expect(await follow("To restore it")).toContain("is restored");
  expect([await factors(), await factors("__consumer_offsets")]).toEqual([[3], [3]]);
});

test("the manual's repair of absent replicas ends with all replicas", SLOW, async () => {
  await cluster.control("/brokers/3/stop");
  await vitrine("brokers drain 3 --fewer-replicas");
  expect((await cluster.control("/brokers/3/restart")).status).toBe(200);
  await vitrine("wait --allow-downtime");
  await vitrine("brokers drain 3 --cancel");
  await vitrine("brokers balance --execute");
  expect(await factors()).toEqual([3]);
});

test("a rejected cancellation succeeds once the stopped broker is started, as its hint says", SLOW, async () => {
  await createTopic(cluster, "hinted", { assignments: { 0: [1, 2] }, config: { "min.insync.replicas": "2" } });
  await produce(cluster, "hinted", "kept");
  const partition = async () => (await describeTopic(cluster, "hinted")).partitions[0]!;
  await cluster.control("/brokers/2/stop");
  // The move waits for broker 2, while broker 3 keeps the partition writable.
  await reassign({ partitions: [{ topic: "hinted", partition: 0, replicas: [2, 3] }] });
  await expect.poll(async () => new Set((await partition()).isr), POLL).toEqual(new Set([1, 3]));
  expect((await attempt("brokers balance --cancel")).stderr).toMatch(/start any stopped broker/i);
  await produce(cluster, "hinted", "later");
  await cluster.control("/brokers/2/restart");
  await expect.poll(async () => (await partition()).isr, POLL).toContain(2);
  await vitrine("brokers balance --cancel");
  await expect.poll(() => valuesOf(cluster, "hinted"), POLL).toEqual(["kept", "later"]);
  await vitrine("wait --allow-downtime");
});

test("M172 a plan that is sent back is remembered, until the factor is accepted or set", SLOW, async () => {
  const sendBack = async (body: object) => reassign((await reassign(body, "?dry_run=1")).body);
  for (const topic of ["set", "accepted"]) await createTopic(cluster, topic);
  await sendBack({ topics: ["set", "accepted"], empty: [2], fewer_replicas: true });
  await expect.poll(problems, POLL).toContain("set has");
  await sendBack({ topics: ["set"], replication: 2 });
  await expect.poll(problems, POLL).not.toContain("set has");
  expect(await follow("To keep fewer replicas")).toContain("is forgotten");
  await vitrine("brokers balance --execute");
  expect([await factors("set"), await factors("accepted")]).toEqual([[2], [2]]);
});

test("of two simultaneous drains with one broker to spare, one is rejected without a cordon", SLOW, async () => {
  for (const id of [4, 5]) expect(await vitrine("brokers add")).toContain(`Broker ${id}`);
  await createTopic(cluster, "wide", { partitions: 5, replication: 4 });
  const init = { method: "PUT", body: "{}" };
  const both = await Promise.all(
    [4, 5].map((id, at) => fetch(`${cluster.ready.brokers[at]!.http}/brokers/${id}/drain`, init)),
  );
  expect(new Set(both.map(({ status }) => status))).toEqual(new Set([200, 422]));
  const winner = both[0]!.ok ? 4 : 5;
  await vitrine(`brokers drain ${winner}`);
  expect([await cordoned(), await factors("wide")]).toEqual([[winner], [4]]);
  await vitrine(`brokers drain ${winner} --cancel`);
  await cluster.fetch("/topics/wide", { method: "DELETE" });
});

test("PB85 a drain whose moves were cancelled is listed, and can be finished", SLOW, async () => {
  await createTopic(cluster, "large", { assignments: { 0: [4, 1] } });
  for (let at = 0; at < 30; at++) await produce(cluster, "large", "x".repeat(500_000));
  await callJson(cluster, "PUT", "/brokers/4/drain", { throttle: 1 });
  await callJson(cluster, "DELETE", "/reassignments");
  await expect.poll(async () => (await describeTopic(cluster, "large")).partitions[0]!.replicas, POLL).toEqual([4, 1]);
  expect(await follow("or finish it")).toContain("Broker 4 is drained");
  await follow("or keep it");
});

test("a balance that is cancelled before it has restored a replica fails", SLOW, async () => {
  const [kept] = (await describeTopic(cluster, "large")).partitions[0]!.replicas;
  await reassign({ topics: ["large"], empty: [1, 2, 3, 4, 5].filter((id) => id !== kept), fewer_replicas: true });
  await expect.poll(problems, POLL).toContain("large has");
  const balance = start(["brokers", "balance", "--execute", "--throttle", "1", "--data-dir", cluster.dataDir]);
  await expect.poll(balance.stderr, POLL).toContain("left");
  await vitrine("brokers balance --cancel");
  expect(await balance.finished).toMatchObject({ code: 1, stderr: expect.stringContaining("was cancelled") });
  await follow("To restore it");
  expect(await factors("large")).toEqual([2]);
});

test("simultaneous removals succeed when enough brokers remain, even if one runs twice", SLOW, async () => {
  await vitrine("brokers balance --execute");
  await Promise.all([4, 5, 5].map((id) => vitrine(`brokers remove ${id}`)));
  expect((await attempt("brokers remove 4")).stderr).toContain("the brokers are 1, 2, 3");
  expect([await cordoned(), await factors(), await factors("__consumer_offsets")]).toEqual([[], [3], [3]]);
});
