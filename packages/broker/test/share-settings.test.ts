import { ANONYMOUS, errorFromCode } from "@vitrine/core";
import { DEAD_LETTER_COPY, DEAD_LETTER_PRINCIPAL, DEAD_LETTER_TOPIC, parseShareOffsetReset } from "@vitrine/metadata";
import {
  ApiKey,
  newAlterConfigsRequest,
  newApiVersionsRequest,
  newDescribeConfigsRequest,
  newIncrementalAlterConfigsRequest,
  newUpdateFeaturesRequest,
  newUpdateFeaturesRequestFeatureUpdateKey,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { decodeDeadLetterPrincipal } from "../src/authorization/dead-letter-principal.ts";
import { servesShareGroups, ShareGroupConfigs } from "../src/shares/group-settings.ts";
import { AdminClient } from "./admin-client.ts";
import { acl, ADMIN, ALICE, SecuredCluster } from "./secured-cluster.ts";

const GROUP = 32;
const cluster = new SecuredCluster({ "group.share.delivery.count.limit": "7" });
const admin = new AdminClient(cluster, cluster.follower);
const image = () => {
  cluster.pass(20);
  return cluster.broker(1).image;
};
const configs = new ShareGroupConfigs(cluster.broker(1).config, image);

function describedNames(resourceName: string): string[] {
  image();
  const request = newDescribeConfigsRequest({
    resources: [{ resourceType: GROUP, resourceName, configurationKeys: null }],
  });
  return cluster.client.call(1, ApiKey.DescribeConfigs, 4, request).results[0]!.configs.map(({ name }) => name);
}

test("M50 a share group has its own settings, then the broker's, then Kafka's defaults", () => {
  expect(configs.of("constructor")).toEqual({
    lockDurationMs: 30_000,
    deliveryCountLimit: 7,
    backoffJitter: 0.25,
    isQueue: false,
    recordLocksMax: 2_000,
    isRenewEnabled: true,
    hasDeadLetterTopic: false,
    backoffMs: 0,
    backoffMaxMs: 900_000,
    isolationLevel: "read_uncommitted",
    offsetReset: { type: "latest" },
    isPaused: false,
    deadLetterTopic: null,
    copiesDeadLetters: false,
    deadLetterPrincipal: null,
    sessionTimeoutMs: 45_000,
    heartbeatIntervalMs: 5_000,
    assignmentIntervalMs: 1_000,
  });
  expect(configs.of("own")).toBe(configs.of("constructor"));
  const own = {
    "share.delivery.count.limit": " 10",
    "share.isolation.level": "read_committed",
    "vitrine.share.paused": "TRUE",
  };
  expect(admin.set(GROUP, "own", own)).toBe("NONE");
  expect(configs.of("own")).toMatchObject({ deliveryCountLimit: 10, isolationLevel: "read_committed", isPaused: true });
  expect(configs.of("own")).toBe(configs.of("own"));
  expect(configs.of("constructor").isPaused).toBe(false);
});

test("M58 a value outside the bounds is rejected when it is set, and limited if the bounds change later", () => {
  expect(admin.set(GROUP, "bounds", { "share.record.lock.duration.ms": "60001" })).toBe("INVALID_CONFIG");
  expect(admin.set(GROUP, "bounds", { "share.record.lock.duration.ms": "60000" })).toBe("NONE");
  const properties = new Map([
    ["group.share.max.record.lock.duration.ms", "40000"],
    ["group.share.delivery.count.limit", "0"],
  ]);
  const restarted = new ShareGroupConfigs({ nodeId: 1, properties }, image);
  expect(restarted.of("bounds")).toMatchObject({ lockDurationMs: 40_000, deliveryCountLimit: 2 });
});

test.each([
  ["P1DT2H3M4.5S", 93_784_500],
  ["pt0,25s", 250],
  ["PT0S", 0],
  [`P${"9".repeat(400)}D`, Number.MAX_SAFE_INTEGER],
  ["P", null],
  ["P1DT", null],
  ["P1M", null],
  ["-PT1H", null],
  ["+PT1H-5M", 3_300_000],
  ["-PT-1.S", 1_000],
])("M52 share.auto.offset.reset parses duration %#", (text, durationMs) => {
  expect(parseShareOffsetReset(`by_duration:${text}`)).toEqual(
    durationMs === null ? null : { type: "by_duration", durationMs },
  );
});

test("M88 extra settings are validated, and described only if they are set", () => {
  const usual = describedNames("extra");
  for (const name of ["__consumer_offsets", " __other", "not valid", ".."])
    expect(admin.set(GROUP, "extra", { [DEAD_LETTER_TOPIC]: name }), name).toBe("INVALID_CONFIG");
  expect(admin.set(GROUP, "extra", { "vitrine.share.backoff.ms": "-1" })).toBe("INVALID_CONFIG");
  expect(admin.set(GROUP, "extra", { [DEAD_LETTER_TOPIC]: "dead" })).toBe("NONE");
  expect(describedNames("extra")).toEqual([...usual, DEAD_LETTER_TOPIC]);
});

test("BA14 configuring dead letters needs WRITE on their topic, and stores the requester", () => {
  cluster.setAcls("ALTER_CONFIGS GROUP q", "WRITE TOPIC mine", "WRITE TOPIC unscoped");
  const scope = ["ALTER_CONFIGS GROUP q", "WRITE TOPIC mine"].map((text) => {
    const { operation, resourceType, resourceName, patternType } = acl(text);
    return { operation, resourceType, resourceName, patternType };
  });
  const token = { ...ALICE, scope, sso: { groups: ["staff"], formerName: "7f3a" } };
  const set = (values: Record<string, string>) => cluster.as(token, () => admin.set(GROUP, "q", values));
  expect(admin.set(GROUP, "q", { [DEAD_LETTER_TOPIC]: "theirs" })).toBe("NONE");
  for (const name of ["theirs", " theirs\n", "unscoped"])
    expect(set({ [DEAD_LETTER_TOPIC]: name }), name).toBe("TOPIC_AUTHORIZATION_FAILED");
  expect(set({ [DEAD_LETTER_COPY]: "true" })).toBe("TOPIC_AUTHORIZATION_FAILED");
  expect(set({ [DEAD_LETTER_PRINCIPAL]: JSON.stringify(ADMIN) })).toBe("INVALID_CONFIG");
  expect(set({ "vitrine.share.paused": "true" })).toBe("NONE");
  expect(configs.of("q")).toMatchObject({ deadLetterTopic: "theirs", deadLetterPrincipal: ADMIN });

  const resource = { resourceType: GROUP, resourceName: "q" };
  const errorOf = ({ responses }: { responses: readonly { errorCode: number }[] }) =>
    errorFromCode(responses[0]!.errorCode).name;
  const replace = (value: string) => {
    const request = newAlterConfigsRequest({
      resources: [{ ...resource, configs: [{ name: DEAD_LETTER_TOPIC, value }] }],
    });
    return errorOf(cluster.as(token, () => cluster.client.call(cluster.follower, ApiKey.AlterConfigs, 2, request)));
  };
  expect(replace("theirs")).toBe("TOPIC_AUTHORIZATION_FAILED");
  expect(replace("mine")).toBe("NONE");
  expect(configs.of("q").deadLetterPrincipal).toEqual(token);

  const remove = (name: string) => {
    const resources = [{ ...resource, configs: [{ name, configOperation: 1, value: null }] }];
    const request = newIncrementalAlterConfigsRequest({ resources });
    return errorOf(cluster.as(token, () => cluster.client.call(1, ApiKey.IncrementalAlterConfigs, 1, request)));
  };
  expect(remove(DEAD_LETTER_PRINCIPAL)).toBe("INVALID_CONFIG");
  expect(remove(DEAD_LETTER_TOPIC)).toBe("NONE");
  expect(image().configs.has("group:q")).toBe(false);
});

test("BA14 a malformed stored principal is the anonymous user", () => {
  for (const text of [
    "",
    "null",
    "{}",
    '{"type":"User","name":"a","scope":[null]}',
    '{"type":"User","name":"a","scope":1}',
  ])
    expect(decodeDeadLetterPrincipal(text), text).toBe(ANONYMOUS);
});

test("M82 a disabled share.version is not reported as finalized", () => {
  expect(servesShareGroups(image())).toBe(true);
  const off = newUpdateFeaturesRequestFeatureUpdateKey({
    feature: "share.version",
    maxVersionLevel: 0,
    upgradeType: 2,
  });
  cluster.client.call(1, ApiKey.UpdateFeatures, 1, newUpdateFeaturesRequest({ featureUpdates: [off] }));
  expect(servesShareGroups(image())).toBe(false);
  const { finalizedFeatures } = cluster.client.call(1, ApiKey.ApiVersions, 0, newApiVersionsRequest());
  expect(finalizedFeatures.map(({ name }) => name)).not.toContain("share.version");
});
