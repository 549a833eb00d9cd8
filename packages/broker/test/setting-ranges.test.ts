/** Every numeric setting at both ends of its range. The cases come from the definitions, so new ones are covered. */
import { errorFromCode } from "@vitrine/core";
import {
  BROKER_CONFIGS,
  CLIENT_METRICS_CONFIGS,
  CLIENT_QUOTAS,
  GROUP_CONFIGS,
  groupConfigBounds,
  IP_QUOTAS,
  type QuotaKind,
  TOPIC_CONFIGS,
} from "@vitrine/metadata";
import {
  ApiKey,
  newAlterClientQuotasRequest,
  newDescribeClientQuotasRequest,
  newDescribeConfigsRequest,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { AdminClient, call } from "./admin-client.ts";
import { EncodingCluster, expected, rangeEnds, type Results, runWorkload, USUAL } from "./setting-ranges.ts";
import type { SmallCluster } from "./small-cluster.ts";

const [TOPIC, BROKER, CLIENT_METRICS, GROUP] = [2, 4, 16, 32];

/** Timeouts shorter than a round trip, with which no cluster can form. */
const NEVER_READY = new Set([
  "broker.session.timeout.ms min",
  "controller.quorum.election.timeout.ms min",
  "controller.quorum.fetch.timeout.ms min",
  "controller.quorum.request.timeout.ms min",
]);

function described(cluster: SmallCluster, resourceType: number, resourceName: string, name: string) {
  const resources = [{ resourceType, resourceName, configurationKeys: [name] }];
  const { results } = call(cluster, 1, ApiKey.DescribeConfigs, newDescribeConfigsRequest({ resources }), 4);
  return results[0]!.configs[0]?.value;
}

test.each(rangeEnds(TOPIC_CONFIGS))("topic setting $name at its $end", (setting) => {
  const cluster = new EncodingCluster();
  expect(runWorkload(cluster, { [setting.name]: setting.value })).toEqual(expected(setting));
  expect(described(cluster, TOPIC, "t", setting.name)).toBe(setting.value);
});

test.each(rangeEnds(BROKER_CONFIGS.filter(({ ignored }) => !ignored)))(
  "broker setting $name at its $end",
  (setting) => {
    if (NEVER_READY.has(`${setting.name} ${setting.end}`)) {
      expect(() => new EncodingCluster(setting)).toThrow("every node to be ready");
      return;
    }
    const cluster = new EncodingCluster(setting);
    expect(runWorkload(cluster)).toEqual(expected(setting));
    // A node reports the id that it runs with.
    if (!/^(?:node|broker)\.id$/.test(setting.name))
      expect(described(cluster, BROKER, "1", setting.name)).toBe(setting.value);
  },
);

test.each([
  { kind: "broker", type: BROKER, resource: "1", defs: BROKER_CONFIGS.filter(({ dynamic }) => dynamic) },
  { kind: "group", type: GROUP, resource: "k", defs: GROUP_CONFIGS },
  { kind: "client metrics", type: CLIENT_METRICS, resource: "m", defs: CLIENT_METRICS_CONFIGS },
])(
  "dynamic $kind settings are stored exactly or rejected, as is a value beyond the range",
  ({ type, resource, defs }) => {
    const cluster = new EncodingCluster();
    const admin = new AdminClient(cluster);
    const set = (name: string, value: string) => {
      const error = admin.set(type, resource, { [name]: value });
      cluster.pass(20);
      return error;
    };
    const stored = rangeEnds(defs).filter(({ name, end, value }) => {
      if (!value.includes("."))
        expect(set(name, String(BigInt(value) + (end === "min" ? -1n : 1n))), `${name} ${end}`).not.toBe("NONE");
      const before = described(cluster, type, resource, name);
      // Rules between settings can reject a value that its own range allows.
      const isStored = set(name, value) === "NONE";
      expect(described(cluster, type, resource, name), `${name} ${end}`).toBe(isStored ? value : before);
      return isStored;
    });
    expect(stored).not.toEqual([]);
  },
);

const WIDEST_SHARE_BOUNDS = Object.fromEntries(
  GROUP_CONFIGS.filter(({ brokerDefault }) => brokerDefault?.startsWith("group.share.")).flatMap(({ name }) => {
    const { min, max } = groupConfigBounds(name);
    return [
      [min, "0"],
      [max, "2147483647"],
    ] as const;
  }),
);

/** A share group's session timeout must exceed its heartbeat interval (M58). */
const CONFLICTING = new Set(["share.session.timeout.ms min", "share.heartbeat.interval.ms max"]);

test.each(rangeEnds(GROUP_CONFIGS.filter(({ ignored }) => !ignored)))("group setting $name at its $end", (setting) => {
  const cluster = new EncodingCluster(undefined, {
    "group.consumer.min.heartbeat.interval.ms": "1",
    "group.consumer.min.session.timeout.ms": "1",
    "group.consumer.max.assignment.interval.ms": "2147483647",
    "group.consumer.max.heartbeat.interval.ms": "2147483647",
    "group.consumer.max.session.timeout.ms": "2147483647",
    ...WIDEST_SHARE_BOUNDS,
  });
  const error = new AdminClient(cluster).set(GROUP, "k", { [setting.name]: setting.value });
  if (CONFLICTING.has(`${setting.name} ${setting.end}`)) return expect(error).toBe("INVALID_CONFIG");
  expect(error).toBe("NONE");
  expect(runWorkload(cluster)).toEqual(USUAL);
  expect(described(cluster, GROUP, "k", setting.name)).toBe(setting.value);
});

const QUOTA_RANGES: Readonly<Record<QuotaKind, readonly number[]>> = {
  int: [1, 2 ** 31 - 1],
  long: [1, 2 ** 63],
  fraction: [Number.MIN_VALUE, Number.MAX_VALUE],
};
/** Requests take no time on the virtual clock, so `request_percentage` never throttles here. */
const QUOTA_EFFECTS = new Map<string, Partial<Results>>([
  ["producer_byte_rate 1", { throttled: true }],
  ["consumer_byte_rate 1", { throttled: true, read: "a=null" }],
  ["controller_mutation_rate 5e-324", { throttled: true, transaction: "THROTTLING_QUOTA_EXCEEDED" }],
]);

test.each(
  [...CLIENT_QUOTAS, ...IP_QUOTAS].flatMap(([key, kind]) => QUOTA_RANGES[kind].map((value) => ({ key, value }))),
)("quota $key at $value", ({ key, value }) => {
  const cluster = new EncodingCluster();
  const entity = [{ entityType: IP_QUOTAS.has(key) ? "ip" : "client-id", entityName: null }];
  const entries = [{ entity, ops: [{ key, value, remove: false }] }];
  const altered = call(cluster, 1, ApiKey.AlterClientQuotas, newAlterClientQuotasRequest({ entries }), 1);
  expect(errorFromCode(altered.entries[0]!.errorCode).name).toBe("NONE");
  cluster.pass(20);
  const stored = call(cluster, 1, ApiKey.DescribeClientQuotas, newDescribeClientQuotasRequest({}), 1);
  expect(stored.entries).toEqual([{ entity, values: [{ key, value }] }]);
  expect(runWorkload(cluster)).toEqual({ ...USUAL, ...QUOTA_EFFECTS.get(`${key} ${value}`) });
});
