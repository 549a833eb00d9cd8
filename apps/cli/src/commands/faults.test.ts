/** Runs `vitrine faults` against real brokers. Each flag sets the rule's field that the manual gives the same name. */
import type { Fault } from "@vitrine/api";
import { Admin } from "@vitrine/kafka-client";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { afterAll, afterEach, expect, test } from "vitest";
import { runningBrokers } from "../../../../packages/operations/test/three-brokers.ts";
import { commandRunner, words } from "../../test/command-runner.ts";
import { defineFaultCommands } from "../definitions/faults.ts";
import { faultLines, readFaults } from "./status-faults.ts";

const TOKEN = "token-of-the-tests";
const { engine, gateway, control, stop } = runningBrokers();
const guard = { clusterId: engine.clusterId, token: TOKEN };
const api = {
  cluster: sharedCluster(engine),
  role: "gateway",
  guard,
  faults: gateway.faults,
  processControl: control,
} as const;
const { run, url, close } = await commandRunner(defineFaultCommands, api, ["--token", TOKEN]);
afterEach(() => run("faults clear"));
afterAll(() => close().then(stop));
await new Admin(engine).ensureTopic({ name: "orders", partitions: 4, replicationFactor: 3, configs: {} });

const add = async (options: string) => JSON.parse((await run(`faults ${options} --json`)).lines[0]!) as Fault;
const produce = () =>
  fetch(`${url}/v1/topics/orders/values`, { method: "POST", body: "a" }).then((reply) => reply.text());

test.each([
  [
    "add --request Produce --topic orders --partition 3 --error NOT_ENOUGH_REPLICAS --times 4 --skip 5",
    { request: "Produce", topic: "orders", partition: 3, error: "NOT_ENOUGH_REPLICAS", times: 4, skip: 5 },
  ],
  [
    "add --request Produce --client-id shop --transactional-id tx --broker 2 --error REQUEST_TIMED_OUT --applied",
    { client_id: "shop", transactional_id: "tx", broker: 2, applied: true },
  ],
  [
    "add --group billing --via kafka --delay 2s --response-delay 30ms --expires-in 10m",
    { group: "billing", via: "kafka", delay_ms: 2_000, response_delay_ms: 30, expires_in_ms: 600_000 },
  ],
  ["add --topic other --disconnect after --share 25% --seed 9", { disconnect: "after", share: 0.25, seed: 9 }],
  ["add --topic other --count-only --share 0.5", { count_only: true, share: 0.5 }],
  ["outage --broker 2 --for 90s", { outage: "refuse", broker: 2, expires_in_ms: 90_000 }],
  ["outage --hang --via kafka --schema-registry", { outage: "hang", via: "kafka", schema_registry: true }],
])("faults %s", async (options, rule) => {
  expect((await add(options)).rule).toMatchObject(rule);
});

test.each([
  ["add --topic orders", "The rule has no effect"],
  ["add --count-only --expires-in 0", "--expires-in must be from 1ms to"],
  ["add --delay 1s --response-delay 100h", /--response-delay must be from 0ms to .*, not 100h/],
])("faults %s is rejected", async (options, message) => {
  expect((await run(`faults ${options}`, { exitCode: 1 })).stderr).toMatch(message);
});

test("a wait, the list, the status and a removal report each rule's own hits", async () => {
  const { id: skipping } = await add("add --request Produce --topic orders --count-only --skip 2");
  const { id: ended } = await add("add --request Produce --topic orders --error NOT_ENOUGH_REPLICAS --times 1");
  const { id: unused } = await add("add --topic other --count-only");
  for (let count = 0; count < 5; count++) await produce();

  expect((await run(`faults wait ${skipping} --hits 2`)).lines).toEqual([`Fault rule ${skipping} has 3 hits.`]);
  const failure = async (id: number) => (await run(`faults wait ${id} --hits 4 --timeout 0`, { exitCode: 1 })).stderr;
  expect(await failure(skipping)).toMatch(/has 3 of 4 hits after 0ms.* let 2 matching requests pass/);
  expect(await failure(ended)).toContain("has 1 of 4 hits and has ended because of --times 1");
  expect(await failure(unused)).toMatch(/has 0 of 4 hits .*No request matched it/);
  expect((await run("faults list")).rows.slice(-3).map((row) => row.slice(0, 3))).toEqual([
    words(skipping, "active", 3),
    words(ended, "exhausted", 1),
    words(unused, "active", 0),
  ]);
  expect(faultLines(await readFaults(fetch, [url], [url]), (gateway) => `clear ${gateway}`)).toEqual([
    expect.stringContaining("2 active fault rules"),
    expect.stringMatching(`Rule ${skipping} .*orders.* \\(3 hits\\)`),
    expect.stringMatching(`Rule ${unused} .*other.* \\(0 hits\\)`),
    `  To remove: clear ${url}`,
  ]);
  expect((await run(`faults remove ${skipping}`)).lines[0]).toContain(`Removed fault rule ${skipping} after 3 hits.`);
  expect((await run("faults clear")).lines).toEqual([
    expect.stringContaining(`Removed fault rule ${ended} after 1 hit.`),
    expect.stringContaining(`Removed fault rule ${unused} after 0 hits.`),
  ]);
});
