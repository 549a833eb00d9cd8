/** Fault rules on one broker. The test plays the gateway, and gives each claim to the oldest rule that selects it. */
import { faultRequestTypes } from "../../api/src/fault-requests.ts";
import {
  ANONYMOUS,
  errorCode,
  ERRORS,
  type FaultClaim,
  type FaultDecision,
  type FaultRule,
  type FaultSync,
  seededRandom,
  ZERO_UUID,
  VERSION,
} from "@vitrine/core";
import {
  buildBatch,
  CLIENT_ADVERTISED,
  decodeRequest,
  encodeRequest,
  encodeResponse,
  isServed,
} from "@vitrine/protocol";
import * as wire from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { APIS } from "../../protocol/messages/index.ts";
import { fullMessage, sampleMessage } from "../../protocol/test/sample.ts";
import { FaultTarget } from "../src/faults/fault-target.ts";
import type { RequestContext } from "../src/ports.ts";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const { ApiKey } = wire;
const UNSET = { via: null, topic: null, partition: null, group: null, clientId: null, transactionalId: null };
const NO_EFFECT = { broker: null, delayMs: 0, error: null, isApplied: false, responseDelayMs: 0, disconnect: null };
const NOTHING_HELD = { retainedIds: [], holdingCount: 0, droppedUpToId: 0, decisions: [] };

class Gateway {
  readonly cluster = new SmallCluster();
  readonly client = new TestClient(this.cluster);
  hits = 0;
  isSilent = false;
  #rules: FaultRule[] = [];
  #times = Infinity;
  #poll: FaultSync = { ownerId: "gateway", sequence: 0, version: 0, rules: [], ...NOTHING_HELD };
  readonly #node: number;

  /** Node 1 leads both topics. */
  constructor(node?: (gateway: Gateway) => number) {
    for (const name of ["orders", "stock"]) this.client.createTopic(name, { replicas: [1, 2, 3] });
    this.#node = node?.(this) ?? 1;
  }

  /** Replaces the rule; null removes it. */
  inject(rule: (Partial<FaultRule> & { request: string }) | null, times = Infinity): void {
    const version = this.#poll.version + 1;
    this.#rules = rule === null ? [] : [{ id: version, ...UNSET, ...NO_EFFECT, ...rule }];
    this.#poll = { ...this.#poll, version, retainedIds: this.#rules.map(({ id }) => id) };
    [this.hits, this.#times] = [0, times];
    this.#sync([]);
    this.cluster.pass(1);
  }

  reset(): void {
    this.#poll = { ...this.#poll, droppedUpToId: this.#poll.version };
    this.inject(null);
  }

  #sync(decisions: readonly FaultDecision[]): void {
    const poll = { ...this.#poll, sequence: this.#poll.sequence + 1, rules: this.#rules, decisions };
    this.#poll = poll;
    this.cluster.broker(this.#node).faults.sync(poll, (claims) => {
      if (this.#poll === poll && !this.isSilent) this.#sync(claims.map((claim) => this.#decide(claim)));
    });
  }

  #decide({ id }: FaultClaim): FaultDecision {
    const isHit = this.#rules.length > 0 && this.hits < this.#times;
    if (isHit) this.hits++;
    return { claimId: id, rule: isHit ? this.#rules[0]! : null };
  }

  /** Sends a request on a connection that can be closed, without waiting. */
  send<Body>(apiKey: number, apiVersion: number, body: object, from: Partial<RequestContext> = {}) {
    const response: { body?: Body | "close" | null } = {};
    const connection = { listener: "client", connectionId: "c", remote: "", principal: ANONYMOUS } as const;
    const context = { ...connection, onClosed: () => {}, ...from };
    const request = { apiKey, apiVersion, clientId: "shop", body };
    this.cluster.broker(this.#node).submit(request, context, (reply) => (response.body = reply as Body));
    return response;
  }

  call<Body>(apiKey: number, apiVersion: number, body: object): Body {
    const response = this.send<Body>(apiKey, apiVersion, body);
    this.cluster.until(() => response.body !== undefined, `the response to ${wire.apiName(apiKey)}`);
    return response.body as Body;
  }

  write(value: string, topics = ["orders"], from: Partial<RequestContext> = {}, acks = -1) {
    const partitionData = () => [
      { index: 0, records: buildBatch([{ key: null, value: Buffer.from(value), timestampMs: 1 }]) },
    ];
    const topicData = topics.map((name) => ({ name, topicId: ZERO_UUID, partitionData: partitionData() }));
    const request = wire.newProduceRequest({ acks, timeoutMs: 2_000, topicData });
    return this.send<wire.ProduceResponse>(ApiKey.Produce, 9, request, from);
  }
}

const errorsOf = ({ body }: ReturnType<Gateway["write"]>) =>
  typeof body === "object" && body !== null
    ? body.responses.map(({ name, partitionResponses }) => `${name} ${partitionResponses[0]!.errorCode}`).toSorted()
    : body;

const SERVED = APIS.flatMap((api) =>
  Array.from({ length: api.versions.max + 1 }, (_, apiVersion) => ({ api, apiKey: api.key, apiVersion })),
).filter(({ apiKey, apiVersion }) => isServed(CLIENT_ADVERTISED, apiKey, apiVersion));

test("FI2 rules cover every advertised request, with the selectors that its table has", () => {
  const found: Record<string, Set<string>> = {};
  for (const { api, ...header } of SERVED)
    for (const typed of [{}, { keyType: 1, resources: [{ resourceType: 32, resourceName: "billing" }] }]) {
      const request = { ...header, clientId: "", body: { ...fullMessage(api.request, header.apiVersion), ...typed } };
      const { topics, groups, transactionalIds } = new FaultTarget(request, { topicsById: new Map() as never }).subject(
        1,
      );
      const values = {
        topic: topics,
        partition: topics?.[0]?.partitions,
        group: groups,
        transactional_id: transactionalIds,
      };
      const selectors = (found[api.name] ??= new Set());
      for (const [name, value] of Object.entries(values)) if (value?.length) selectors.add(name);
    }
  const declared = Object.entries(faultRequestTypes()).map(([name, { selectors }]) => [name, new Set(selectors)]);
  expect(Object.fromEntries(declared)).toEqual(found);
});

test("FI3 every request returns any error in every version, in a field that the version has", () => {
  const gateway = new Gateway();
  const random = seededRandom(3);
  const errors = ERRORS.filter(({ code }) => code !== 0).map(({ name }) => name);
  const anyError = () => errors[random.nextUint32() % errors.length]!;
  for (const { api, apiKey, apiVersion } of SERVED) {
    const encode = (reply: unknown) => Buffer.from(encodeResponse(apiKey, apiVersion, 1, reply)).toString("hex");
    const responseTo = (sample: unknown, error: FaultRule["error"]) => {
      gateway.inject({ request: api.name, error });
      const frame = encodeRequest(
        { apiKey, apiVersion, correlationId: 1, clientId: "" },
        { ...(sample as object), ...PLAIN_FIELDS },
      );
      return gateway.call<object | "close">(apiKey, apiVersion, decodeRequest(frame.subarray(4)).body as object);
    };
    for (const error of ["NOT_COORDINATOR", "TOPIC_AUTHORIZATION_FAILED", anyError()] as const) {
      const response = responseTo(fullMessage(api.request, apiVersion), error);
      const codes = [errorCode(error), ...(error === "PRODUCER_FENCED" ? [errorCode("INVALID_PRODUCER_EPOCH")] : [])];
      expect(encode(response), `${api.name} v${apiVersion} ${error}`).not.toBe(encode(withoutErrors(response, codes)));
      // Empty lists, null lists and repeated items must also get a response that can be encoded.
      const odd = responseTo(sampleMessage(api.request, apiVersion, random), error);
      if (odd !== "close") expect(() => encode(odd), `${api.name} v${apiVersion} ${error}`).not.toThrow();
    }
  }
  expect([...gateway.cluster.broker(1).errors.counts]).toEqual([]);
});

/** Keeps random requests from waiting, creating topics, continuing a session or posing as a follower. */
const PLAIN_FIELDS = {
  acks: 1,
  maxWaitMs: 0,
  sessionId: 0,
  sessionEpoch: -1,
  replicaId: -1,
  replicaState: { replicaId: -1, replicaEpoch: -1 },
};

function withoutErrors(value: unknown, codes: readonly number[]): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutErrors(item, codes));
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  const fields = Object.entries(value).map(([name, item]: [string, unknown]) => [
    name,
    /errorCode$/i.test(name) && codes.includes(item as number) ? 0 : withoutErrors(item, codes),
  ]);
  return Object.fromEntries(fields);
}

test("FI1 FI3 a write fails only for the selected topic, and is stored only if the rule is applied", () => {
  const gateway = new Gateway();
  const { cluster, client } = gateway;
  gateway.inject({ request: "Produce", topic: "orders", error: "NOT_ENOUGH_REPLICAS" });
  const writes = [gateway.write("a", ["orders", "stock"]), gateway.write("b", ["stock"])];
  const unacknowledged = gateway.write("c", ["orders"], {}, 0);
  cluster.pass(100);
  expect([...writes, unacknowledged].map(errorsOf)).toEqual([["orders 19", "stock 0"], ["stock 0"], "close"]);
  expect([gateway.hits, client.values("orders"), client.values("stock")]).toEqual([2, [], ["a", "b"]]);
  gateway.inject({ request: "Produce", topic: "orders", error: "REQUEST_TIMED_OUT", isApplied: true });
  const timedOut = gateway.write("d", ["orders", "stock"]);
  cluster.pass(100);
  expect([errorsOf(timedOut), client.values("orders")]).toEqual([["orders 7", "stock 0"], ["d"]]);
});

test("FI3 a coordinator's error fails a whole commit, and a topic's error only that topic", () => {
  const gateway = new Gateway(({ cluster }) => new GroupClient(cluster, "billing").coordinator());
  const call = <Body>(apiKey: number, body: object) => gateway.call<Body>(apiKey, 7, body);
  const commit = (committedOffset: number) => {
    const partitions = [wire.newOffsetCommitRequestOffsetCommitRequestPartition({ committedOffset })];
    const topics = ["orders", "stock"].map((name) => ({ name, topicId: ZERO_UUID, partitions }));
    const request = wire.newOffsetCommitRequest({ groupId: "billing", topics });
    const response = call<wire.OffsetCommitResponse>(ApiKey.OffsetCommit, request);
    return response.topics.map((topic) => `${topic.name} ${topic.partitions[0]!.errorCode}`).toSorted();
  };
  gateway.cluster.until(() => commit(1).every((line) => line.endsWith(" 0")), "the coordinator");
  gateway.inject({ request: "OffsetCommit", topic: "orders", error: "NOT_COORDINATOR" });
  expect(commit(2)).toEqual(["orders 16", "stock 16"]);
  gateway.inject({ request: "OffsetCommit", topic: "orders", error: "TOPIC_AUTHORIZATION_FAILED" });
  expect(commit(3)).toEqual(["orders 29", "stock 0"]);
  const request = wire.newOffsetFetchRequest({ groupId: "billing", topics: null });
  const { topics } = call<wire.OffsetFetchResponse>(ApiKey.OffsetFetch, request);
  expect(topics.map(({ name, partitions }) => `${name} ${partitions[0]!.committedOffset}`).toSorted()).toEqual([
    "orders 1",
    "stock 3",
  ]);
});

test.each([false, true])("FI3 CreateTopics fails only the selected topic; it exists afterwards: %s", (isApplied) => {
  const gateway = new Gateway();
  gateway.inject({ request: "CreateTopics", topic: "a", error: "REQUEST_TIMED_OUT", isApplied });
  const topics = ["a", "b"].map((name) =>
    wire.newCreateTopicsRequestCreatableTopic({ name, numPartitions: 1, replicationFactor: 1 }),
  );
  const response = gateway.call<wire.CreateTopicsResponse>(
    ApiKey.CreateTopics,
    7,
    wire.newCreateTopicsRequest({ topics }),
  );
  expect(response.topics.map((topic) => `${topic.name} ${topic.errorCode}`)).toEqual(["a 7", "b 0"]);
  gateway.cluster.pass(1_000);
  expect(topics.map(({ name }) => gateway.cluster.broker(1).image.topicsByName.has(name))).toEqual([isApplied, true]);
});

test("FI3 Metadata for all topics keeps its brokers and the other topics", () => {
  const gateway = new Gateway();
  gateway.inject({ request: "Metadata", topic: "orders", error: "LEADER_NOT_AVAILABLE" });
  const { brokers, topics } = gateway.call<wire.MetadataResponse>(
    ApiKey.Metadata,
    13,
    wire.newMetadataRequest({ topics: null }),
  );
  expect(brokers).toHaveLength(3);
  expect(topics.map((one) => `${one.name} ${one.errorCode} ${one.partitions.length}`).toSorted()).toEqual([
    "orders 5 0",
    "stock 0 1",
  ]);
});

test.each(["Heartbeat", "OffsetCommit", "LeaveGroup"])(
  "FI15 UNKNOWN_MEMBER_ID from %s evicts the member",
  (request) => {
    const gateway = new Gateway(({ cluster }) => new GroupClient(cluster, "billing").coordinator());
    const group = new GroupClient(gateway.cluster, "billing");
    const member = group.alone();
    const heartbeat = () => group.heartbeat(member.memberId, member.generation);
    gateway.inject({ request, error: "UNKNOWN_MEMBER_ID" }, 1);
    if (request === "Heartbeat") heartbeat();
    else if (request === "LeaveGroup") group.leave(member.memberId);
    else group.commit("orders", 1, member);
    expect([gateway.hits, heartbeat()]).toEqual([1, "UNKNOWN_MEMBER_ID"]);
  },
);

test.each(["ConsumerGroupHeartbeat", "ShareGroupHeartbeat"] as const)("FI15 %s evicts its member too", (request) => {
  const gateway = new Gateway(({ cluster }) => new GroupClient(cluster, "billing").coordinator());
  const heartbeat = (fields: object) => {
    const body = wire[`new${request}Request`]({ groupId: "billing", memberId: "member", ...fields });
    return gateway.call<wire.ShareGroupHeartbeatResponse>(ApiKey[request], 1, body);
  };
  const join = () => heartbeat({ subscribedTopicNames: ["orders"], rebalanceTimeoutMs: 1_000, topicPartitions: [] });
  const { memberEpoch, errorCode: joined } = join();
  gateway.inject({ request, error: "UNKNOWN_MEMBER_ID" }, 1);
  const responses = [heartbeat({ memberEpoch }), heartbeat({ memberEpoch }), join()];
  expect([joined, ...responses.map((one) => one.errorCode)]).toEqual([0, 25, 25, 0]);
});

test.each([
  [{}, 0],
  [{ "vitrine.auto.create.topics.wait.ms": "0" }, errorCode("UNKNOWN_TOPIC_OR_PARTITION")],
])("with %o, the Metadata request that creates a topic gets the error code %i", (settings, code) => {
  const cluster = new SmallCluster(settings);
  const request = wire.newMetadataRequest({ topics: [{ name: "new", topicId: ZERO_UUID }] });
  expect(cluster.call(1, ApiKey.Metadata, request, 12)).toMatchObject({ topics: [{ errorCode: code }] });
  cluster.until(() => cluster.broker(1).image.topicsByName.has("new"), "the topic");
});

test("FI4 a fetch that was already waiting in a session fails, and the next one returns its record", () => {
  const gateway = new Gateway();
  const { cluster } = gateway;
  const partitions = [wire.newFetchRequestFetchPartition({ partitionMaxBytes: 1_000 })];
  const fetch = (fields: Partial<wire.FetchRequest>) =>
    gateway.send<wire.FetchResponse>(
      ApiKey.Fetch,
      12,
      wire.newFetchRequest({ minBytes: 1, maxWaitMs: 500, ...fields }),
    );
  const outcome = (response: ReturnType<typeof fetch>) => {
    cluster.until(() => response.body !== undefined, "a fetch response");
    const { sessionId, responses } = response.body as wire.FetchResponse;
    const data = responses[0]?.partitions[0];
    return { sessionId, errorCode: data?.errorCode, hasRecords: Boolean(data?.records?.length) };
  };
  const { sessionId } = outcome(
    fetch({ sessionEpoch: 0, topics: [{ topic: "orders", topicId: ZERO_UUID, partitions }] }),
  );
  const waiting = fetch({ sessionId, sessionEpoch: 1 });
  cluster.pass(10);
  gateway.inject({ request: "Fetch", topic: "orders", error: "KAFKA_STORAGE_ERROR" }, 2);
  gateway.write("a", ["orders"], { connectionId: "writer" });
  expect(outcome(waiting)).toMatchObject({ errorCode: 56, hasRecords: false });
  expect(outcome(fetch({ sessionId, sessionEpoch: 2 }))).toMatchObject({ errorCode: 56, hasRecords: false });
  expect(outcome(fetch({ sessionId, sessionEpoch: 3 }))).toEqual({ sessionId, errorCode: 0, hasRecords: true });
});

test("FI5 FI8 later requests wait behind a delayed one, until its rule is removed", () => {
  const gateway = new Gateway();
  const { cluster, client } = gateway;
  gateway.inject({ request: "Produce", topic: "orders", delayMs: 60_000 }, 1);
  gateway.write("a");
  gateway.write("b");
  gateway.write("other connection", ["orders"], { connectionId: "other" });
  cluster.pass(2_000);
  expect(client.values("orders")).toEqual(["other connection"]);
  gateway.inject(null);
  cluster.pass(100);
  expect(client.values("orders")).toEqual(["other connection", "a", "b"]);
});

test("FI8 a write that is delayed at a reset is never stored", () => {
  const gateway = new Gateway();
  const { cluster, client } = gateway;
  gateway.inject({ request: "Produce", delayMs: 60_000 }, 1);
  gateway.write("before the reset");
  cluster.pass(100);
  gateway.reset();
  gateway.write("after it", ["orders"], { connectionId: "other" });
  cluster.pass(2_000);
  expect(client.values("orders")).toEqual(["after it"]);
});

test("FI3 a delayed response is that of a write that is already stored", () => {
  const gateway = new Gateway();
  gateway.inject({ request: "Produce", responseDelayMs: 1_000 });
  const write = gateway.write("a");
  gateway.cluster.pass(900);
  expect([write.body, gateway.client.values("orders")]).toEqual([undefined, ["a"]]);
  gateway.cluster.pass(200);
  expect(errorsOf(write)).toEqual(["orders 0"]);
});

test.each([
  ["before", []],
  ["after", ["a"]],
] as const)("FI5 no request follows a disconnect %s a write", (disconnect, values) => {
  const gateway = new Gateway();
  gateway.inject({ request: "Produce", disconnect }, 1);
  const writes = [gateway.write("a"), gateway.write("b")];
  gateway.cluster.pass(100);
  writes.push(gateway.write("c"));
  gateway.cluster.pass(100);
  expect([writes.map(errorsOf), gateway.client.values("orders")]).toEqual([["close", "close", "close"], values]);
});

test("FI5 replication, the cluster's own services and closed connections are not selected", () => {
  const gateway = new Gateway();
  gateway.inject({ request: "Fetch", disconnect: "before" });
  const replicated = gateway.write("replicated");
  gateway.cluster.pass(1_000);
  expect([errorsOf(replicated), gateway.hits]).toEqual([["orders 0"], 0]);
  gateway.inject({ request: "Produce", error: "NOT_ENOUGH_REPLICAS" });
  const exempt: Partial<RequestContext>[] = [
    { listener: "local" },
    { software: () => ({ name: "vitrine-connect", version: VERSION }) },
    { isClosed: () => true },
  ];
  const writes = exempt.map((from) => gateway.write("a", ["orders"], from));
  gateway.cluster.pass(100);
  expect([...writes.flatMap(errorsOf), gateway.hits]).toEqual(["orders 0", "orders 0", "orders 0", 0]);
});

test("FI8 the rules of a silent gateway end, and the requests that waited for it are served", () => {
  const gateway = new Gateway();
  const { cluster } = gateway;
  gateway.inject({ request: "Produce", error: "NOT_ENOUGH_REPLICAS" });
  gateway.isSilent = true;
  const write = gateway.write("a");
  cluster.pass(9_000);
  expect(write.body).toBeUndefined();
  cluster.pass(1_100);
  expect([errorsOf(write), cluster.broker(1).faults.ruleCount]).toEqual([["orders 0"], 0]);
  expect(cluster.logger.join()).toMatch(/dropped 1 fault rule: .* serving 1 waiting request without a fault/);
});

test("FI7 FI9 a client cannot install rules, and a late poll does not bring old ones back", () => {
  const cluster = new SmallCluster();
  const rulesAfter = (listener: RequestContext["listener"], sequence: number, count: number) => {
    const rules = Array.from({ length: count }, (_, id) => ({ id, request: "Produce", ...UNSET, ...NO_EFFECT }));
    const poll = { ownerId: "gateway", sequence, version: sequence, rules, ...NOTHING_HELD };
    const request = wire.newDescribeClusterRequest({ unknownTags: [wire.jsonTag(wire.FAULTS_TAG, poll)] });
    cluster.call(1, ApiKey.DescribeCluster, request, 0, listener);
    return cluster.broker(1).faults.ruleCount;
  };
  expect([rulesAfter("client", 1, 1), rulesAfter("peer", 3, 1), rulesAfter("peer", 2, 2)]).toEqual([0, 1, 1]);
});
