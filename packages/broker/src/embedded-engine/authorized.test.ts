import type { ApiRequest, PeerNetwork } from "@vitrine/broker";
import { ANONYMOUS } from "@vitrine/core";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  newAddPartitionsToTxnRequest,
  newAlterClientQuotasRequest,
  newCreateTopicsRequest,
  newMetadataRequest,
  newProduceRequest,
  newProduceResponse,
} from "@vitrine/protocol/types";
import { afterAll, expect, test } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { embeddedEngine } from "./embedded.ts";

const node = await startBroker({ "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer" });
afterAll(() => node.stop());

const sent: (ApiRequest & { readonly network: string })[] = [];
/** Every other broker throttles for a minute. */
const network = (name: string): PeerNetwork => ({
  setEndpoints: () => undefined,
  probe: () => undefined,
  onPeerEvent: () => undefined,
  request(_to, _connectionKind, request, _timeoutMs, onResult) {
    sent.push({ ...request, network: name });
    onResult({ ok: true, body: newProduceResponse({ throttleTimeMs: 60_000 }) });
  },
});
const { broker } = node;
const cluster = sharedCluster(
  embeddedEngine({ broker, peers: network("peer"), clients: network("client"), nowMs: () => 0 }),
);
const engineOf = (name: string) => cluster.engineFor({ principal: { type: "User", name } });
const timeoutMs = 30_000;

test("the server's own requests are permitted, and a caller's are authorized", async () => {
  const topics = [{ name: "t", numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  const errors = [];
  for (const engine of [engineOf("alice"), engineOf("ANONYMOUS"), cluster.internal]) {
    const created = await engine.call(ApiKey.CreateTopics, newCreateTopicsRequest({ topics }), {
      to: "controller",
      timeoutMs,
    });
    const listed = await engine.call(ApiKey.Metadata, newMetadataRequest({ topics: null }), { to: "self", timeoutMs });
    errors.push([created.ok && created.body.topics[0]!.errorCode, listed.ok && listed.body.topics.length]);
  }
  expect(errors).toEqual([
    [29, 0],
    [29, 0],
    [0, 1],
  ]);
});

test("the gateway names every caller to the peer listener, in versions that clients may send", async () => {
  const engine = embeddedEngine({ broker, peers: network("peer"), clients: network("client"), nowMs: () => 0 });
  const gateway = sharedCluster(Object.assign(engine, { selfId: null }));
  const anonymous = gateway.engineFor({ principal: { ...ANONYMOUS, host: "10.0.0.1" } });
  for (const caller of [anonymous, gateway.internal])
    await caller.call(ApiKey.AddPartitionsToTxn, newAddPartitionsToTxnRequest(), { to: { node: 2 }, timeoutMs });
  expect(sent.map((one) => `${one.network} v${one.apiVersion} ${one.clientId}`)).toEqual([
    'peer v3 for:14:User:ANONYMOUSwith:19:{"host":"10.0.0.1"}vitrine-http',
    "peer v3 for:12:Node:vitrinevitrine-http",
  ]);
});

test("a user's quota and throttle time do not affect another user", async () => {
  const entries = Object.entries({ alice: 100, bob: 200 }).map(([entityName, value]) => ({
    entity: [{ entityType: "user", entityName }],
    ops: [{ key: "producer_byte_rate", value, remove: false }],
  }));
  await cluster.internal.call(ApiKey.AlterClientQuotas, newAlterClientQuotasRequest({ entries }), {
    to: "controller",
    timeoutMs,
  });
  await engineOf("alice").call(ApiKey.Produce, newProduceRequest(), { to: { node: 2 }, timeoutMs });
  expect(["alice", "bob", "carol"].map((name) => engineOf(name).quota("produce"))).toEqual([
    { bytesPerSecond: 100, waitMs: 60_000 },
    { bytesPerSecond: 200, waitMs: 0 },
    null,
  ]);
});
