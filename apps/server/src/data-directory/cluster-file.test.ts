import { expect, test } from "vitest";
import {
  type ClusterFile,
  fitClusterFile,
  newClusterFile,
  parseClusterFile,
  storedClusterFile,
  withBroker,
  withoutBroker,
} from "./cluster-file.ts";

const random = { clusterId: "c", secret: "s" };
const made = (brokers: number | null, controllers: number | null = null) =>
  newClusterFile({ brokers, controllers }, random);
const messageOf = (result: { ok: true } | { ok: false; message: string }) => (result.ok ? "" : result.message);

test.each([
  [1, [1]],
  [2, [1]],
  [3, [1, 2, 3]],
  [4, [1, 2, 3]],
  [7, [1, 2, 3, 4, 5]],
])("of %i brokers an odd number, five at most, are voters", (brokers, voters) => {
  expect(made(brokers).voters).toEqual(voters);
});

test("dedicated controllers are the voters", () => {
  expect(made(2, 3)).toMatchObject({ brokers: [1, 2], controllers: [101, 102, 103], voters: [101, 102, 103] });
});

test("without options a cluster is unchanged, and adding brokers does not change the quorum", () => {
  const known = made(null);
  expect(fitClusterFile(known, { brokers: null, controllers: null }, "/d")).toEqual({ ok: true, value: known });
  const grown = fitClusterFile(known, { brokers: 5, controllers: null }, "/d");
  expect(grown).toMatchObject({ ok: true, value: { brokers: [1, 2, 3, 4, 5], voters: [1, 2, 3] } });
});

test("removing brokers or changing the quorum is rejected", () => {
  const known = made(3);
  expect(messageOf(fitClusterFile(known, { brokers: 2, controllers: null }, "/d"))).toContain(
    "has 3 brokers; --brokers 2 would remove replicas",
  );
  expect(messageOf(fitClusterFile(known, { brokers: 3, controllers: 3 }, "/d"))).toContain(
    "was fixed at its first start (brokers 1, 2, 3)",
  );
});

test("the file round-trips, and corrupt, newer or incomplete files are rejected", () => {
  const known: ClusterFile = made(3, 1);
  for (const value of [known, { ...known, isSecured: true as const }])
    expect(parseClusterFile(JSON.stringify(storedClusterFile(value)), "/d/cluster.json")).toEqual({ ok: true, value });
  const stored = storedClusterFile(known);
  expect(stored).toMatchObject({ formatVersion: 1, secret: "s" });
  expect(messageOf(parseClusterFile("{", "/d/cluster.json"))).toContain("is not valid JSON");
  expect(messageOf(parseClusterFile(JSON.stringify({ ...stored, formatVersion: 4 }), "f"))).toContain(
    "written by a newer Vitrine (format 4; this version supports 3)",
  );
  expect(messageOf(parseClusterFile(JSON.stringify({ ...stored, secret: undefined }), "f"))).toContain("is incomplete");
});

test("chosen IDs apply to a new cluster and must match an existing one", () => {
  const wanted = { brokers: 1, controllers: null, clusterId: "chosen", firstBrokerId: 0 };
  const made = newClusterFile(wanted, { clusterId: "random", secret: "s" });
  expect(made).toMatchObject({ clusterId: "chosen", brokers: [0], voters: [0] });
  expect(fitClusterFile(made, { brokers: null, controllers: null }, "/d")).toEqual({ ok: true, value: made });
  expect(
    [{ clusterId: "other" }, { firstBrokerId: 1 }].map((id) => fitClusterFile(made, { ...wanted, ...id }, "/d")),
  ).toEqual([
    { ok: false, message: expect.stringContaining("has cluster ID chosen, not other") },
    { ok: false, message: expect.stringContaining("has node ID 0, not 1") },
  ]);
});

test("UR5 a restart keeps live changes, and a gap needs a format that earlier releases reject", () => {
  const known = withoutBroker({ ...withBroker(withBroker(made(3), 4), 5), addedLive: [4, 5] }, 4);
  const stored = storedClusterFile(known);
  expect(stored).toMatchObject({ formatVersion: 3, brokers: [1, 2, 3, 5] });
  expect(parseClusterFile(JSON.stringify(stored), "f")).toEqual({ ok: true, value: known });
  expect(storedClusterFile(withoutBroker(known, 5))).toMatchObject({ formatVersion: 1 });
  const fit = (brokers: number | null) => fitClusterFile(known, { brokers, controllers: null }, "/d");
  for (const brokers of [null, 3, 4]) expect(fit(brokers)).toEqual({ ok: true, value: known });
  expect(fit(6)).toMatchObject({ value: { brokers: [1, 2, 3, 4, 5, 6] } });
  expect(fit(2).ok).toBe(false);
});

test("QV5 a third broker that is removed before the next start raises no replication", () => {
  const grown = withBroker(made(2), 3);
  expect([grown.raisesReplication, withoutBroker(grown, 3).raisesReplication]).toEqual([true, undefined]);
});

test("QV5 a cluster that grows in steps records its smallest size, also through its file", () => {
  const grown = [withBroker(withBroker(made(1), 2), 3), withBroker(made(2), 3), withBroker(made(3), 4)];
  const read = grown.map((cluster) => parseClusterFile(JSON.stringify(storedClusterFile(cluster)), "f"));
  expect(read.map((one) => one.ok && one.value.grownFrom)).toEqual([1, 2, undefined]);
});
