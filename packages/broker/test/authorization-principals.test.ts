/** The principal of forwarded requests, and the permissions for changing the security state. */
import {
  auditEntryRequest,
  apiTokenRequest,
  type ChannelResult,
  onBehalf,
  parseStaticProperties,
} from "@vitrine/broker";
import { ANONYMOUS, errorFromCode, NODE_PRINCIPAL, type Principal } from "@vitrine/core";
import {
  ACTION_TAG,
  ACTOR_TAG,
  ApiKey,
  type CreateTopicsResponse,
  DENIALS_TAG,
  FIRST_ADMIN_TAG,
  jsonTag,
  newAlterUserScramCredentialsRequest,
  newCreateAclsRequest,
  newCreateTopicsRequest,
  newDescribeAclsRequest,
  newDescribeQuorumRequest,
  newIncrementalAlterConfigsRequest,
  newMetadataRequest,
  type UnknownTag,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { acl, ADMIN, ALICE, SecuredCluster } from "./secured-cluster.ts";
import { SmallCluster } from "./small-cluster.ts";

const DENIED = "TOPIC_AUTHORIZATION_FAILED";
const errorOf = ({ errorCode }: { readonly errorCode: number }) => errorFromCode(errorCode).name;
const topic = { name: "t", numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] };
const CREATE = newCreateTopicsRequest({ topics: [topic], validateOnly: true, timeoutMs: 5_000 });
const created = (body: unknown) => errorOf((body as CreateTopicsResponse).topics[0]!);

function callController(cluster: SmallCluster, from: number, apiKey: number, body: unknown, principal: Principal) {
  const results: ChannelResult[] = [];
  const actor = { principal: "User:alice", via: "http", address: null, software: null } as const;
  cluster.broker(from).callController(apiKey, body, 5_000, (result) => results.push(result), { principal, actor });
  cluster.until(() => results.length > 0, "the controller's response");
  const result = results[0]!;
  return result.ok ? result.body : null;
}

function createAs(cluster: SmallCluster, to: number, listener: "client" | "peer", clientId: string) {
  const sent = cluster.send(to, ApiKey.CreateTopics, CREATE, 7, listener, clientId);
  cluster.until(() => sent.done, "the response");
  return sent.body === "close" ? "close" : created(sent.body);
}

function password(name: string) {
  const bytes = new Uint8Array(32);
  const upsertions = [{ name, mechanism: 1, iterations: 4_096, salt: bytes, saltedPassword: bytes }];
  return newAlterUserScramCredentialsRequest({ upsertions });
}

test("BA2 BA11 the controller decides by the client's host and token scope, on every path (KAFKA-13698)", () => {
  const cluster = new SecuredCluster();
  cluster.addObserver(9);
  cluster.until(() => cluster.broker(9).isReady, "the observer");
  cluster.setAcls(acl("CREATE TOPIC t", { host: "::ffff:10.0.0.1" }));
  const results = (principal: Principal) => [
    ...[cluster.controllerId, cluster.follower].map((to) =>
      cluster.as(principal, () => createAs(cluster, to, "client", "c")),
    ),
    ...[cluster.controllerId, cluster.follower, 9].map((from) =>
      created(callController(cluster, from, ApiKey.CreateTopics, CREATE, principal)),
    ),
  ];
  expect(new Set(results(ALICE))).toEqual(new Set(["NONE"]));
  for (const principal of [{ ...ALICE, host: "10.0.0.2" }, { ...ADMIN, scope: [acl("READ TOPIC t")] }, ANONYMOUS])
    expect(new Set(results(principal))).toEqual(new Set([DENIED]));
});

test("BA11 a client id is never taken for a principal or an actor", () => {
  const cluster = new SecuredCluster();
  const forged = [ADMIN, NODE_PRINCIPAL].map(
    (principal) => onBehalf({ apiKey: 0, apiVersion: 0, clientId: "", body: null }, principal, true).clientId!,
  );
  for (const clientId of [...forged, "node-1", "vitrine-http", "by:1:{", "with:1:{"])
    for (const to of [cluster.controllerId, cluster.follower])
      expect(cluster.as(ANONYMOUS, () => createAs(cluster, to, "client", clientId))).toBe(DENIED);
});

test("BA11 a caller whom a peer does not name is anonymous, and only a node is a peer", () => {
  const cluster = new SecuredCluster();
  const fromPeer = (principal: Principal, clientId: string) =>
    cluster.as(principal, () => createAs(cluster, cluster.controllerId, "peer", clientId));
  const results = ["node-1", "client:node-1", "vitrine-http"].map((id) => fromPeer(NODE_PRINCIPAL, id));
  expect(results).toEqual(["NONE", DENIED, DENIED]);
  expect(fromPeer(ANONYMOUS, "for:10:User:admin")).toBe("close");
});

test("BA7 only the cluster's own code writes audit log entries and API tokens", () => {
  const cluster = new SecuredCluster();
  cluster.client.call(1, ApiKey.AlterUserScramCredentials, 0, password("alice"));
  const token = { id: "1", owner: "alice", name: "ci", secretHash: "h", createdMs: 0, expiresMs: 1, scope: null };
  const changes = [{ of: "group", name: "g", field: "group", before: "empty", after: null }];
  const requests = [apiTokenRequest({ id: "1", token }), auditEntryRequest({ action: "delete-groups", changes })];
  const written = () => {
    const { apiTokens, actions } = cluster.broker(cluster.controllerId).image;
    return [apiTokens.size, actions.filter(({ type }) => type === "delete-groups").length];
  };
  for (const request of requests)
    for (const to of [cluster.controllerId, cluster.follower])
      cluster.client.call(to, ApiKey.IncrementalAlterConfigs, 1, request);
  expect(written()).toEqual([0, 0]);
  for (const request of requests)
    callController(cluster, cluster.follower, ApiKey.IncrementalAlterConfigs, request, ALICE);
  expect(written()).toEqual([1, 1]);
});

test("HS7 a reported entry needs CLUSTER_ACTION, names a reporting user and changes nothing else", () => {
  const cluster = new SecuredCluster();
  cluster.client.call(1, ApiKey.AlterUserScramCredentials, 0, password("alice"));
  const token = { id: "1", owner: "alice", name: "ci", secretHash: "h", createdMs: 0, expiresMs: 1, scope: null };
  const actor = { principal: "User:dana", via: "http", address: null, software: null };
  const report = (principal: Principal, note: unknown, others: readonly UnknownTag[] = []) => {
    const unknownTags = [jsonTag(ACTION_TAG, note), ...others, jsonTag(ACTOR_TAG, actor)];
    const request = newIncrementalAlterConfigsRequest({ unknownTags });
    const send = () => cluster.client.call(cluster.follower, ApiKey.IncrementalAlterConfigs, 1, request);
    return cluster.as(principal, send).responses.map(errorOf);
  };
  const change = { of: "subject", name: "s", field: "mode", before: null, after: "x".repeat(5_000) };
  const note = { action: "alter-schemas", changes: [change] };
  expect(report(ALICE, note)).toEqual(["CLUSTER_AUTHORIZATION_FAILED"]);
  for (const invalid of [
    null,
    1,
    { ...note, action: "dance" },
    { ...note, changes: "x" },
    { ...note, changes: [change, { of: 1 }] },
  ])
    expect(report(ADMIN, invalid)).toEqual(["INVALID_REQUEST"]);
  expect(report(ADMIN, note, apiTokenRequest({ id: "1", token }).unknownTags)).toEqual([
    "CLUSTER_AUTHORIZATION_FAILED",
  ]);
  expect([...report(NODE_PRINCIPAL, note), ...report(ADMIN, note)]).toEqual([]);
  const { actions, apiTokens } = cluster.broker(cluster.controllerId).image;
  expect(apiTokens.size).toBe(0);
  expect(actions.filter(({ type }) => type === "alter-schemas")).toMatchObject([
    { by: actor, changes: [{ name: "s", isCut: true }] },
    { by: { ...actor, software: "reported by User:admin" } },
  ]);
});

test("BA7 a user's request is never taken for an administrator file", () => {
  const cluster = new SecuredCluster();
  const request = { ...password("bob"), unknownTags: [jsonTag(FIRST_ADMIN_TAG, "0".repeat(32))] };
  expect(cluster.client.call(1, ApiKey.AlterUserScramCredentials, 0, request).results.map(errorOf)).toEqual([
    "CLUSTER_AUTHORIZATION_FAILED",
  ]);
});

test("BA7 the list of denials needs DESCRIBE on the cluster", () => {
  const cluster = new SecuredCluster();
  const request = newDescribeAclsRequest({ unknownTags: [jsonTag(DENIALS_TAG, true)] });
  const denied = cluster.as(ALICE, () => cluster.client.call(1, ApiKey.DescribeAcls, 3, request));
  expect([errorOf(denied), denied.unknownTags]).toEqual(["CLUSTER_AUTHORIZATION_FAILED", undefined]);
  expect(cluster.client.call(1, ApiKey.DescribeAcls, 3, request).unknownTags).toHaveLength(1);
});

test("BA8 a restarted node serves no user before it has the ACLs", () => {
  const cluster = new SecuredCluster({ "allow.everyone.if.no.acl.found": "true" });
  cluster.client.createTopic("t");
  cluster.setAcls("DENY ALL TOPIC *", "DENY ALL CLUSTER");
  const node = cluster.follower;
  cluster.kill(node);
  cluster.restart(node);
  cluster.principal = ALICE;
  const metadata = cluster.send(node, ApiKey.Metadata, newMetadataRequest({ topics: null }), 12);
  const quorum = cluster.send(node, ApiKey.DescribeQuorum, newDescribeQuorumRequest(), 2, "local");
  cluster.until(() => metadata.done && quorum.done, "the responses");
  expect([metadata.body, quorum.body]).toMatchObject([{ topics: [] }, { errorCode: 31 }]);
});

test("BA9 ALTER on the cluster does not allow setting or deleting a super user's password", () => {
  const cluster = new SecuredCluster();
  cluster.setAcls("ALTER CLUSTER");
  const alter = (principal: Principal, request: ReturnType<typeof password>) =>
    errorOf(
      cluster.as(principal, () => cluster.client.call(cluster.follower, ApiKey.AlterUserScramCredentials, 0, request))
        .results[0]!,
    );
  const deletion = newAlterUserScramCredentialsRequest({ deletions: [{ name: "admin", mechanism: 1 }] });
  expect([alter(ADMIN, password("admin")), alter(ALICE, password("bob"))]).toEqual(["NONE", "NONE"]);
  for (const principal of [ALICE, { ...ADMIN, scope: [acl("ALTER CLUSTER")] }])
    for (const request of [password("admin"), deletion])
      expect(alter(principal, request)).toBe("CLUSTER_AUTHORIZATION_FAILED");
});

test("BA10 the authorizer's settings cannot be altered, and invalid ones stop the start", () => {
  const cluster = new SecuredCluster();
  for (const name of ["super.users", "authorizer.class.name", "allow.everyone.if.no.acl.found"]) {
    const resources = [{ resourceType: 4, resourceName: "", configs: [{ name, configOperation: 0, value: "true" }] }];
    const response = cluster.client.call(
      1,
      ApiKey.IncrementalAlterConfigs,
      1,
      newIncrementalAlterConfigsRequest({ resources }),
    );
    expect(errorOf(response.responses[0]!)).toBe("INVALID_REQUEST");
  }
  const parse = (name: string, value: string) =>
    parseStaticProperties(new Map([...cluster.broker(1).config.properties, [name, value]]));
  expect(parse("authorizer.class.name", "my.Authorizer")).toMatchObject({
    message: expect.stringContaining("StandardAuthorizer"),
  });
  expect(parse("super.users", "User:a;b")).toMatchObject({ message: expect.stringContaining("User:b") });
  expect(parse("super.users", "User:a; User:CN=b,O=c;").ok).toBe(true);
});

test("BA2 without an authorizer, the controller stores no ACL, even for this process", () => {
  const cluster = new SmallCluster();
  const creation = { resourceType: 2, resourceName: "t", resourcePatternType: 3, principal: "User:a", host: "*" };
  const request = newCreateAclsRequest({ creations: [{ ...creation, operation: 3, permissionType: 3 }] });
  for (const from of [1, 2, 3])
    expect(callController(cluster, from, ApiKey.CreateAcls, request, ANONYMOUS)).toMatchObject({
      results: [{ errorCode: 54 }],
    });
});

test("BA11 a request with the longest client id is forwarded", () => {
  const cluster = new SecuredCluster();
  expect(createAs(cluster, cluster.follower, "client", "c".repeat(32_767))).toBe("NONE");
});

test("BA12 a controller without an authorizer rejects what a node with one forwards for a user", () => {
  const cluster = new SmallCluster();
  const forward = (principal: Principal, hasAuthorizer: boolean) => {
    const request = { apiKey: 0, apiVersion: 0, clientId: "client:c", body: null };
    return createAs(cluster, cluster.controllerId, "peer", onBehalf(request, principal, hasAuthorizer).clientId!);
  };
  expect([forward(ALICE, false), forward(NODE_PRINCIPAL, true)]).toEqual(["NONE", "NONE"]);
  for (const principal of [ALICE, ANONYMOUS]) expect(forward(principal, true)).toBe("CLUSTER_AUTHORIZATION_FAILED");
  expect(cluster.logger.filter((line) => line.includes("set authorizer.class.name"))).toHaveLength(1);
});
