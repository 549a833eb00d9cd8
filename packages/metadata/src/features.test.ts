import { errorFromCode, VITRINE_VERSION } from "@vitrine/core";
import { newUpdateFeaturesRequest, newUpdateFeaturesRequestFeatureUpdateKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { TestCluster } from "../test/test-cluster.ts";
import { SHARE_VERSION } from "./features.ts";
import { featureLevelRecord } from "./image/records.ts";
import { snapshotRecords } from "./image/snapshot.ts";

const ELR = "eligible.leader.replicas.version";
const UPGRADE = 1;
const SAFE_DOWNGRADE = 2;
const UNSAFE_DOWNGRADE = 3;

function update(cluster: TestCluster, feature: string, level: number, upgradeType = UPGRADE, validateOnly = false) {
  const one = newUpdateFeaturesRequestFeatureUpdateKey({ feature, maxVersionLevel: level, upgradeType });
  const { reply, records } = cluster.run({
    type: "updateFeatures",
    request: newUpdateFeaturesRequest({ featureUpdates: [one], validateOnly }),
  });
  return { error: errorFromCode(reply.errorCode).name, message: reply.errorMessage, records };
}

test("M80 a feature level decreases only in an explicit downgrade, and can be raised again", () => {
  const cluster = TestCluster.of(3);
  expect(cluster.image.features.get(ELR)).toBe(1);
  expect(update(cluster, ELR, 0)).toMatchObject({
    error: "INVALID_UPDATE_VERSION",
    message: expect.stringContaining("safe or unsafe downgrade"),
    records: [],
  });
  expect(update(cluster, ELR, 0, SAFE_DOWNGRADE, true)).toMatchObject({ error: "NONE", records: [] });
  expect(cluster.image.features.get(ELR)).toBe(1);
  expect(update(cluster, ELR, 0, SAFE_DOWNGRADE).error).toBe("NONE");
  expect(cluster.image.features.get(ELR)).toBeUndefined();
  expect(cluster.alterConfig(4, "1", "min.insync.replicas", 0, "2").errorCode).toBe(0);
  expect(update(cluster, ELR, 1).error).toBe("NONE");
  expect(update(cluster, ELR, 1).records).toEqual([]);
  // Enabling the feature removes per-broker overrides (M53).
  expect(cluster.image.configs.get("broker:1")).toBeUndefined();
});

test("M80 a level that the controller or a broker does not support fails the entire request", () => {
  const cluster = TestCluster.of(1);
  for (const [feature, level] of [
    ["transaction.version", 3],
    [ELR, 2],
    [ELR, -1],
  ] as const)
    expect(update(cluster, feature, level), `${feature} ${level}`).toMatchObject({
      error: "INVALID_UPDATE_VERSION",
      records: [],
    });
  const { reply, records } = cluster.run({
    type: "updateFeatures",
    request: newUpdateFeaturesRequest({
      featureUpdates: [
        newUpdateFeaturesRequestFeatureUpdateKey({ feature: ELR, maxVersionLevel: 0, upgradeType: SAFE_DOWNGRADE }),
        newUpdateFeaturesRequestFeatureUpdateKey({ feature: "unheard.of", maxVersionLevel: 1, upgradeType: UPGRADE }),
      ],
    }),
  });
  expect(records).toEqual([]);
  expect(reply.results.map((result) => errorFromCode(result.errorCode).name)).toEqual([
    "INVALID_UPDATE_VERSION",
    "INVALID_UPDATE_VERSION",
  ]);
});

test("M80 metadata.version allows only lossless downgrades, and upgrades that all brokers support", () => {
  const cluster = TestCluster.of(1);
  const name = "metadata.version";
  expect(cluster.image.features.get(name)).toBe(30);
  expect(update(cluster, name, 29, SAFE_DOWNGRADE).error).toBe("INVALID_UPDATE_VERSION");
  expect(update(cluster, name, 31).error).toBe("INVALID_UPDATE_VERSION");
  // A registration from the first release.
  const broker = { ...cluster.image.brokers.get(1)!, features: new Map() };
  cluster.follower = { ...cluster.image, features: new Map([[ELR, 1]]), brokers: new Map([[1, broker]]) };
  cluster.failOver();
  expect(cluster.image.features.get(name)).toBe(26);
  expect(update(cluster, name, 30)).toMatchObject({ message: expect.stringContaining("Broker 1 only supports") });
  cluster.kill(1);
  cluster.register(1);
  expect(update(cluster, name, 29).error).toBe("NONE");
  expect(update(cluster, name, 26, SAFE_DOWNGRADE).error).toBe("NONE");
});

test("M81 disabling the ELR feature clears all ELRs, and is rejected while an ISR is empty", () => {
  const cluster = TestCluster.of(2, { minInsyncReplicas: 2 });
  cluster.createWith("t", [[1, 2]]);
  cluster.kill(2);
  expect(cluster.line("t")).toBe("1@0 isr 1 elr 2 last -");
  cluster.kill(1);
  expect(cluster.partition("t").isr).toEqual([]);
  expect(update(cluster, ELR, 0, SAFE_DOWNGRADE)).toMatchObject({
    error: "INVALID_UPDATE_VERSION",
    message: expect.stringContaining("bring their brokers back"),
    records: [],
  });
  cluster.join(1, { previousBrokerEpoch: cluster.image.brokers.get(1)!.epoch });
  expect(update(cluster, ELR, 0, SAFE_DOWNGRADE).error).toBe("NONE");
  expect(cluster.partition("t").elr).toEqual([]);
});

/** Restarts the controller on metadata that was written before the feature existed. */
function upgraded(brokerCount: number, feature = SHARE_VERSION): TestCluster {
  const cluster = TestCluster.of(brokerCount);
  const without = <Value>(features: ReadonlyMap<string, Value>) =>
    new Map([...features].filter(([name]) => name !== feature));
  const { image } = cluster;
  const brokers = new Map(
    [...image.brokers].map(([id, broker]) => [id, { ...broker, features: without(broker.features) }]),
  );
  cluster.follower = { ...image, features: without(image.features), brokers };
  cluster.failOver();
  return cluster;
}

function restart(cluster: TestCluster, id: number): void {
  cluster.kill(id);
  cluster.register(id);
}

test("M82 an upgraded cluster enables share.version when its last broker supports it", () => {
  const cluster = upgraded(2);
  restart(cluster, 1);
  cluster.kill(2);
  cluster.failOver();
  expect(cluster.image.features.has(SHARE_VERSION)).toBe(false);
  cluster.register(2);
  expect(cluster.image.features.get(SHARE_VERSION)).toBe(1);
});

test("M82 share.version is enabled when the last broker without it is unregistered", () => {
  const cluster = upgraded(2);
  restart(cluster, 1);
  cluster.run({ type: "unregisterBroker", request: { brokerId: 2 } });
  expect(cluster.image.features.get(SHARE_VERSION)).toBe(1);
});

test("M82 share.version is enabled if the brokers registered with an earlier controller", () => {
  const cluster = TestCluster.of(1);
  const features = new Map([...cluster.image.features].filter(([name]) => name !== SHARE_VERSION));
  cluster.follower = { ...cluster.image, features };
  cluster.failOver();
  expect(cluster.image.features.get(SHARE_VERSION)).toBe(1);
});

test.each([
  ["after", () => TestCluster.of(1)],
  ["before", () => upgraded(1)],
])("M82 share.version stays disabled if that was requested %s it was enabled", (_when, start) => {
  const cluster = start();
  expect(update(cluster, SHARE_VERSION, 0, SAFE_DOWNGRADE).error).toBe("NONE");
  restart(cluster, 1);
  cluster.failOver();
  expect(cluster.image.features.get(SHARE_VERSION)).toBe(0);
  expect(snapshotRecords(cluster.image)).toContainEqual(featureLevelRecord({ name: SHARE_VERSION, featureLevel: 0 }));
  expect(update(cluster, SHARE_VERSION, 1).error).toBe("NONE");
  expect(cluster.image.features.get(SHARE_VERSION)).toBe(1);
});

test("M83 the level waits for the last broker, and only an unsafe downgrade lowers it", () => {
  const cluster = upgraded(2, VITRINE_VERSION);
  restart(cluster, 1);
  cluster.kill(2);
  expect(cluster.image.features.get(VITRINE_VERSION) ?? 0).toBe(0);
  cluster.register(2);
  expect(cluster.image.features.get(VITRINE_VERSION)).toBe(1);
  expect(update(cluster, VITRINE_VERSION, 0, SAFE_DOWNGRADE).message).toContain("use an unsafe downgrade");
  expect(update(cluster, VITRINE_VERSION, 0, UNSAFE_DOWNGRADE).error).toBe("NONE");
  restart(cluster, 1);
  expect(cluster.image.features.get(VITRINE_VERSION)).toBe(0);
});
