/** A gateway's rules, and the restoring of its processes, on three real brokers. */
import type { OutageMode } from "@vitrine/core";
import { Admin } from "@vitrine/kafka-client";
import { expect, onTestFinished, test } from "vitest";
import { runningBrokers } from "../../test/three-brokers.ts";
import { restoreProcesses } from "../cluster/restore-processes.ts";
import { FaultRules } from "./fault-rules.ts";

function startRules() {
  const { cluster, engine, gateway, control, stop } = runningBrokers();
  const closing = new AbortController();
  onTestFinished(stop);
  onTestFinished(() => closing.abort());
  const registryModes: (OutageMode | null)[] = [];
  const setRegistryOutage = async (mode: OutageMode | null) => registryModes.push(mode);
  const rules = new FaultRules(engine, gateway.faults, { ...control, setRegistryOutage }, closing.signal);
  return { cluster, engine, control, rules, registryModes };
}

test("FO1 an outage has reached the brokers that it names when it is added, and ends with its own rule", async () => {
  const { cluster, rules, registryModes } = startRules();
  const modes: (OutageMode | null)[] = [null, null, null];
  for (const id of [1, 2, 3]) cluster.broker(id).faults.onOutage((mode) => (modes[id - 1] = mode));
  const one = await rules.add({ outage: "hang", broker: 2 });
  expect([modes, one.description]).toEqual([
    [null, "hang", null],
    "Outage of the Kafka ports of broker 2: connections hang",
  ]);
  const all = await rules.add({ outage: "refuse", schema_registry: true });
  expect((await rules.remove(one.id)).map(({ id, state }) => [id, state])).toEqual([[one.id, "removed"]]);
  expect([modes, all.description]).toEqual([
    ["refuse", "refuse", "refuse"],
    "Outage of all brokers and Schema Registry: connections are refused",
  ]);
  await rules.remove();
  expect([modes, registryModes]).toEqual([
    [null, null, null],
    ["refuse", null],
  ]);
  await expect(rules.add({ outage: "hang", broker: 4 })).rejects.toThrow("the ids are 1, 2, 3");
  await expect(rules.add({ outage: "hang", topic: "orders" })).rejects.toThrow("cannot have topic");
});

test("a rule warns of each selector that matches nothing, until it expires", async () => {
  const { engine, rules } = startRules();
  await new Admin(engine).ensureTopic({ name: "orders", partitions: 2, replicationFactor: 3, configs: {} });
  const selectors = [
    { topic: "orders", partition: 1 },
    { topic: "orders", partition: 2 },
    { topic: "order", broker: 9 },
  ];
  for (const selector of selectors) await rules.add({ ...selector, count_only: true });
  const { id } = await rules.add({ topic: "other", count_only: true, expires_in_ms: 1 });
  expect(await rules.get(id, 1, 60_000)).toMatchObject({ state: "expired" });
  expect(rules.list().map(({ warnings }) => warnings)).toEqual([
    [],
    ["orders-2 does not exist: the topic's last partition is 1"],
    ["broker 9 does not exist", "topic order does not exist; did you mean orders?"],
    [],
  ]);
});

test("FO5 a reset undoes each process's own action, and names those that cannot be restored", async () => {
  const { engine, control } = startRules();
  const [first, second] = [1, 2, 3].filter((id) => id !== engine.controllerId());
  await control.run({ verb: "isolate", kind: "broker", id: first! });
  await control.run({ verb: "kill", kind: "broker", id: second! });
  await expect(restoreProcesses(engine, control, 0)).rejects.toThrow(`nodes [${first}, ${second}] have not rejoined`);
  await restoreProcesses(engine, control, Infinity);
  expect(control.rows().map(({ state }) => state)).toEqual(["running", "running", "running"]);
});
