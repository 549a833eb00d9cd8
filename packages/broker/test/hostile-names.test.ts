/**
 * Legal names that tend to break code, used through a group's whole lifecycle. Each response is encoded as for a real
 * client.
 */
import { errorFromCode } from "@vitrine/core";
import { decodeRequest, encodeRequest, encodeResponse } from "@vitrine/protocol";
import {
  ApiKey,
  newDescribeGroupsRequest,
  newIncrementalAlterConfigsRequest,
  newJoinGroupRequest,
  type DescribeGroupsResponse,
  type IncrementalAlterConfigsResponse,
  type JoinGroupRequest,
  type JoinGroupResponse,
} from "@vitrine/protocol/types";
import { beforeAll, expect, test } from "vitest";
import { createTopic, GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const LONGEST = 32_767;
const NAMES: readonly (readonly [what: string, name: string])[] = [
  ...["constructor", "__proto__", "toString", "hasOwnProperty", "1", " ", "🙂", "a\u0000b\n\u202e"].map(
    (name) => [JSON.stringify(name), name] as const,
  ),
  ["the longest name", "x".repeat(LONGEST)],
  ["the longest name of emoji, truncated within one", `x${"🙂".repeat(LONGEST / 4)}`],
];

let cluster: SmallCluster;
beforeAll(() => {
  cluster = new SmallCluster();
  createTopic(cluster, "__proto__");
});

test.each(NAMES)("a group, its client and its member called %s", (_what, name) => {
  const group = new GroupClient(cluster, name);
  const to = group.coordinator();
  const request = newJoinGroupRequest({
    groupId: name,
    groupInstanceId: name,
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 20_000,
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: new Uint8Array(4) }],
  });
  const joined = group.await(cluster.send<JoinGroupResponse>(to, ApiKey.JoinGroup, request, 5, "client", name));
  expect(joined.errorCode).toBe(0);
  encodeResponse(ApiKey.JoinGroup, 5, 1, joined);
  const by = { memberId: joined.memberId, generation: joined.generationId };
  group.await(group.sync(by.memberId, by.generation, { [by.memberId]: "everything" }));
  expect(group.commit("__proto__", 7, by)).toBe("NONE");
  expect(group.fetch("__proto__").offset).toBe(7);
  const requested = newDescribeGroupsRequest({ groups: [name] });
  const described = cluster.call<DescribeGroupsResponse>(
    to,
    ApiKey.DescribeGroups,
    requested,
    5,
  ) as DescribeGroupsResponse;
  expect(described.groups[0]!.members[0]).toMatchObject({ clientId: name, groupInstanceId: name });
  encodeResponse(ApiKey.DescribeGroups, 5, 1, described);
});

test("a list config that grows too large for a metadata record is rejected", () => {
  const append = (value: string) => {
    const configs = [{ name: "ssl.cipher.suites", configOperation: 2, value }];
    const request = newIncrementalAlterConfigsRequest({ resources: [{ resourceType: 4, resourceName: "", configs }] });
    const reply = cluster.call<IncrementalAlterConfigsResponse>(1, ApiKey.IncrementalAlterConfigs, request, 1);
    return errorFromCode((reply as IncrementalAlterConfigsResponse).responses[0]!.errorCode).name;
  };
  expect(append("€".repeat(10_000))).toBe("NONE");
  expect(append("₤".repeat(10_000))).toBe("INVALID_CONFIG");
});

test("an error message that quotes a very long name can be encoded", () => {
  const configs = [{ name: "x".repeat(LONGEST), configOperation: 0, value: "1" }];
  const resources = [{ resourceType: 2, resourceName: "__proto__", configs }];
  const request = newIncrementalAlterConfigsRequest({ resources });
  const reply = cluster.call<IncrementalAlterConfigsResponse>(1, ApiKey.IncrementalAlterConfigs, request, 1);
  const response = reply as IncrementalAlterConfigsResponse;
  expect(response.responses[0]!.errorMessage).toMatch(/^Unknown topic config name: x+\.\.\.x+$/);
  encodeResponse(ApiKey.IncrementalAlterConfigs, 1, 1, response);
});

test("a name that is not valid UTF-8 is rejected if it could not be encoded again", () => {
  const join = (groupId: string) => {
    const header = { apiKey: ApiKey.JoinGroup, apiVersion: 5, correlationId: 1, clientId: "c" };
    const frame = encodeRequest(header, newJoinGroupRequest({ groupId })).subarray(4);
    for (let at = frame.indexOf(0x7e); at !== -1; at = frame.indexOf(0x7e)) frame[at] = 0xff;
    return (decodeRequest(frame).body as JoinGroupRequest).groupId;
  };
  expect(join("~".repeat(10_922))).toBe("\ufffd".repeat(10_922));
  expect(() => join("~".repeat(10_923))).toThrow(/10923 bytes is not valid UTF-8/);
});
