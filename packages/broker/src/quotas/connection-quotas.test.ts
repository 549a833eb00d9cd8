import { type ClientQuota, quotaKey } from "@vitrine/metadata";
import { expect, test } from "vitest";
import { ConnectionQuotas } from "./connection-quotas.ts";

const windows = { count: 11, lengthMs: 1_000 };
const HOME = "127.0.0.1";

type Settings = Record<string, string>;
type Rates = readonly (readonly [address: string | null, rate: number])[];

function connections(settings: Settings, rates: Rates = []) {
  const quotas = new ConnectionQuotas(windows, (name) => settings[name]);
  const set = (given: Rates) => {
    const all = given.map(([address, rate]): [string, ClientQuota] => {
      const entity = new Map([["ip", address] as const]);
      return [quotaKey(entity), { entity, values: new Map([["connection_creation_rate", rate]]) }];
    });
    quotas.update(new Map(all));
  };
  set(rates);
  return { quotas, set };
}

test("Q13 max.connections limits connections, and a closed one frees its slot", () => {
  const { quotas } = connections({ "max.connections": "2" });
  const rooms = [];
  for (const address of ["10.0.0.1", "10.0.0.2"]) {
    rooms.push(quotas.hasRoom);
    quotas.admit(address, 0);
  }
  expect([...rooms, quotas.hasRoom]).toEqual([true, true, false]);
  quotas.onClosed("10.0.0.1");
  expect(quotas.hasRoom).toBe(true);
});

test("Q13 Q16 new connections are slowed to max.connection.creation.rate, by a window at most", () => {
  const { quotas } = connections({ "max.connection.creation.rate": "2" });
  // The initial burst allows ten windows of two connections.
  for (let n = 0; n < 20; n++) expect(quotas.paceMs(0)).toBe(0);
  expect(quotas.paceMs(0)).toBe(500);
  for (let n = 0; n < 20; n++) quotas.paceMs(0);
  expect(quotas.paceMs(0)).toBe(1_000);
  expect(quotas.paceMs(30_000)).toBe(0);
});

test("Q14 max.connections.per.ip and its overrides apply to every spelling of an address", () => {
  const { quotas } = connections({
    "max.connections.per.ip": "1",
    "max.connections.per.ip.overrides": "10.0.0.1:2, ::1:0",
  });
  const outcomes = ["10.0.0.9", "10.0.0.9", "10.0.0.1", "::ffff:10.0.0.1", "10.0.0.1", "0:0:0:0:0:0:0:1"].map(
    (address) => quotas.admit(address, 0).outcome,
  );
  expect(outcomes).toEqual(["admitted", "refused", "admitted", "admitted", "refused", "refused"]);
  expect(quotas.admit("10.0.0.9", 0)).toEqual({
    outcome: "refused",
    reason: "reached its limit of 1 connections (max.connections.per.ip)",
    closeAfterMs: 0,
  });
  quotas.onClosed("10.0.0.9");
  expect(quotas.admit("10.0.0.9", 0).outcome).toBe("admitted");
});

test("Q15 Q16 a connection above connection_creation_rate is closed after its throttle time and not counted", () => {
  const { quotas } = connections({}, [
    [HOME, 1],
    [null, 100],
  ]);
  for (let n = 0; n < 10; n++) expect(quotas.admit(HOME, 0).outcome).toBe("admitted");
  for (let n = 0; n < 3; n++) expect(quotas.admit(HOME, 0)).toMatchObject({ outcome: "refused", closeAfterMs: 1_000 });
  expect(quotas.admit("10.0.0.1", 0).outcome).toBe("admitted");
  for (let n = 0; n < 10; n++) quotas.onClosed(HOME);
  // The ten of the first window have expired, and the rejected ones were never counted.
  expect(quotas.admit(HOME, 11_000).outcome).toBe("admitted");
});

test("Q15 a rejected connection does not count towards the broker-wide rate", () => {
  const { quotas } = connections({ "max.connection.creation.rate": "2" }, [[HOME, 1]]);
  for (let n = 0; n < 30; n++) {
    quotas.paceMs(0);
    quotas.admit(HOME, 0);
  }
  // Ten were admitted; the other twenty were not counted.
  for (let n = 0; n < 10; n++) expect(quotas.paceMs(0)).toBe(0);
  expect(quotas.paceMs(0)).toBeGreaterThan(0);
});

test("Q17 changed limits apply immediately and notify the listeners", () => {
  const settings: Settings = { "max.connections": "2" };
  const { quotas, set } = connections(settings);
  quotas.admit(HOME, 0);
  quotas.admit(HOME, 0);
  let notifications = 0;
  const stop = quotas.onChange(() => notifications++);
  settings["max.connections"] = "1";
  set([[null, 1]]);
  expect([notifications, quotas.excess, quotas.hasRoom]).toEqual([1, 1, false]);
  settings["max.connections"] = "3";
  set([]);
  expect([notifications, quotas.excess, quotas.hasRoom]).toEqual([2, 0, true]);
  stop();
  set([]);
  expect(notifications).toBe(2);
});
