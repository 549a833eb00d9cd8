import { randomBytes } from "node:crypto";
import { once } from "node:events";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { ReloadingTls } from "@vitrine/security/certificates";
import { createAuthority, issueCertificate, type KeyAndCertificate } from "@vitrine/security/certificates/issue";
import { GATEWAY_NODE_ID, NODE_PRINCIPAL, type UserState } from "@vitrine/core";
import * as protocol from "@vitrine/protocol";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { SharedReadBuffer } from "../../src/listener/shared-read-buffer.ts";
import { clientSecurity, clusterSecurity, type ListenerOptions, type ListenerTls } from "../../src/listener/index.ts";
import { SaslPeer } from "./sasl-peer.ts";
import { clusterRequest, cluster, Inbox, Opened, produce } from "./support.ts";

const { ApiKey } = protocol;
const opened = new Opened();
afterEach(() => opened.close());

const [authority, otherAuthority] = await Promise.all([createAuthority("CA"), createAuthority("other CA")]);
const issue = (commonName: string, hosts: string[] = [], by = authority) => issueCertificate(by, { commonName, hosts });
const server = await issue("node-1", ["127.0.0.1"]);

const settingsOf =
  ({ key, certificate }: KeyAndCertificate) =>
  (name: string) =>
    new Map([
      ["ssl.keystore.key", key],
      ["ssl.keystore.certificate.chain", certificate],
      ["ssl.truststore.certificates", authority.certificate],
    ]).get(name);

function newSource(): ReloadingTls {
  const source = new ReloadingTls({ name: "test", settings: settingsOf(server), logger: () => {} });
  onTestFinished(() => source.close());
  return source;
}

const as = (own?: KeyAndCertificate): ConnectionOptions => ({
  ca: authority.certificate,
  ...(own && { key: own.key, cert: own.certificate }),
});

const userStates = new Map<string, UserState>();

async function start(clientAuth: ListenerTls["clientAuth"], options: Partial<ListenerOptions> = {}) {
  const source = newSource();
  const handler = new Inbox();
  handler.auto = ({ request, reply }) =>
    reply(request.apiKey === ApiKey.Produce ? protocol.newProduceResponse() : cluster("c"));
  const mapping = (subject: string) => (subject === "CN=unmapped" ? null : subject.slice(3));
  const listener = await opened.listen({
    handler,
    security: clientSecurity({ tls: { source, clientAuth }, mapping, stateOf: (name) => userStates.get(name) }),
    ...options,
  });
  const userOf = async (tls?: ConnectionOptions) =>
    (await new SaslPeer(listener.port, tls).request(ApiKey.DescribeCluster, 0, clusterRequest)) &&
    handler.seen.at(-1)!.from.principal.name;
  return { source, handler, listener, userOf };
}

test.each([
  ["none", ["ANONYMOUS", "ANONYMOUS", "ANONYMOUS"]],
  ["requested", ["ANONYMOUS", "alice", null]],
  ["required", [null, "alice", null]],
] as const)("ssl.client.auth=%s: no certificate, a trusted one and a foreign one are %j", async (clientAuth, users) => {
  const { userOf } = await start(clientAuth);
  const [alice, foreign] = await Promise.all([issue("alice"), issue("alice", [], otherAuthority)]);
  for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
    const found = [];
    for (const own of [undefined, alice, foreign]) found.push(await userOf({ ...as(own), maxVersion }));
    expect(found).toEqual(users);
  }
  if (clientAuth !== "none") await opened.expectLogged(/a certificate that this listener does not trust/);
  if (clientAuth === "required") await opened.expectLogged(/sent no certificate/);
});

test("a repeated rejection is one warning, which names the clock, and a count", async () => {
  const lines: string[] = [];
  const { listener, userOf } = await start("required", { logger: (level, line) => lines.push(`${level} ${line}`) });
  const expired = await issueCertificate(authority, { commonName: "alice", hosts: [], validDays: -1 });
  for (const own of [expired, expired, expired, undefined]) await userOf(as(own));
  await vi.waitFor(() => expect(lines).toHaveLength(2));
  await listener.close();
  expect(lines).toEqual([
    expect.stringMatching(/^warn .*CERT_HAS_EXPIRED.*clock/),
    expect.stringMatching(/^warn .*sent no certificate/),
    "warn further client connections rejected in the last minute: 2",
  ]);
});

test("SA30 a certificate that maps to no user, or to ANONYMOUS, is rejected", async () => {
  const { userOf } = await start("required");
  expect([await userOf(as(await issue("unmapped"))), await userOf(as(await issue("ANONYMOUS")))]).toEqual([null, null]);
  await opened.expectLogged(/maps to no user: CN=unmapped/);
});

test("US1 disabling a certificate's user closes its connection and rejects new ones", async () => {
  const { listener, userOf } = await start("required");
  const leaver = as(await issue("leaver"));
  const open = new SaslPeer(listener.port, leaver);
  expect(await open.request(ApiKey.DescribeCluster, 0, clusterRequest)).not.toBeNull();
  userStates.set("leaver", { status: "disabled", revokedMs: 1 });
  await new Promise((resolve) => open.socket.once("close", resolve));
  expect(await userOf(leaver)).toBeNull();
  userStates.set("leaver", { status: "enabled", revokedMs: 1 });
  expect(await userOf(leaver)).toBe("leaver");
});

test("a reload applies to new connections, whose IP address must be in the SANs (librdkafka issue 3801)", async () => {
  const { source, listener, userOf } = await start("required");
  const alice = as(await issue("alice"));
  const before = new SaslPeer(listener.port, alice);
  expect(await before.request(ApiKey.DescribeCluster, 0, clusterRequest)).not.toBeNull();
  expect((before.socket as TLSSocket).getCipher().standardName).toBe("TLS_AES_128_GCM_SHA256");
  source.reconfigure(settingsOf(await issue("node-1", ["kafka.example.org"])));
  expect(await userOf(alice)).toBeNull();
  expect(await userOf({ ...alice, servername: "kafka.example.org" })).toBe("alice");
  expect(await userOf({ ...as(), servername: "kafka.example.org" })).toBeNull();
  expect(await before.request(ApiKey.DescribeCluster, 0, clusterRequest)).not.toBeNull();
});

test("plaintext and HTTP are rejected with the fix, and every failed handshake frees its slot", async () => {
  const onClosed = vi.fn<() => void>();
  const admission = {
    paceMs: () => 0,
    hasRoom: true,
    excess: 0,
    admit: () => ({ outcome: "admitted" }) as const,
    onClosed,
    onChange: () => () => {},
  };
  const { listener, userOf } = await start("none", { admission });
  expect(await userOf()).toBeNull();
  const http = await opened.raw(listener.port);
  await once(http.resume().end("GET / HTTP/1.1\r\n\r\n"), "close");
  (await opened.raw(listener.port)).destroy();
  await vi.waitFor(() => expect(onClosed).toHaveBeenCalledTimes(3), { timeout: 20_000, interval: 5 });
  expect(listener.clients().map(({ refusal: rejection }) => rejection)).toEqual([
    "sent plaintext to a TLS listener: set security.protocol=SSL",
    expect.stringContaining("sent an HTTP request"),
  ]);
});

test("a handshake that does not finish is ended", async () => {
  const { listener } = await start("none", { limits: { authTimeoutMs: 10 } });
  await new SaslPeer(listener.port).closed;
  await opened.expectLogged(/did not complete the TLS handshake in time/);
});

test("large requests arrive intact through the shared buffer while reading pauses and resumes", async () => {
  const attach = vi.spyOn(SharedReadBuffer.prototype, "attach");
  onTestFinished(() => attach.mockRestore());
  const { handler, listener } = await start("none", { limits: { inFlightMax: 1 } });
  const sent = [10, 700_000, 3_000_000, 20_000].map((sizeBytes) => randomBytes(sizeBytes));
  for (const { socket } of [new SaslPeer(listener.port, as()), new SaslPeer(listener.port, as())]) {
    for (const records of sent) {
      const body = produce(1);
      body.topicData[0]!.partitionData[0]!.records = records;
      socket.write(
        protocol.encodeRequest({ apiKey: ApiKey.Produce, apiVersion: 3, correlationId: 1, clientId: "" }, body),
      );
    }
  }
  for (const { request } of await handler.count(8)) {
    const received = (request.body as protocol.ProduceRequest).topicData[0]!.partitionData[0]!.records as Uint8Array;
    expect(sent.some((records) => records.equals(received))).toBe(true);
  }
  // A Node release that renames the private fields falls back to "data" events, which cost twice as much.
  expect(attach.mock.calls.map(([socket]) => socket.listenerCount("data"))).toEqual([0, 0]);
});

test("a peer needs a node certificate and the secret, and may claim only its own id", async () => {
  const handler = new Inbox();
  handler.auto = ({ reply }) => reply("close");
  const security = clusterSecurity({ secret: "secret", tls: newSource(), principal: NODE_PRINCIPAL });
  const { port } = await opened.listen({ listener: "peer", handler, security });
  const [node, gateway, user] = await Promise.all([issue("node-2"), issue("gateway"), issue("alice")]);
  const reaches = async (own: KeyAndCertificate | undefined, [apiKey, apiVersion, body]: Claim, secret = "secret") => {
    const before = handler.seen.length;
    const peer = new SaslPeer(port, as(own));
    await peer.logIn("PLAIN", "any", secret);
    await peer.request(apiKey, apiVersion, body as never);
    return handler.seen.length > before;
  };
  const forwarded: Claim = [ApiKey.Fetch, 12, protocol.newFetchRequest()];
  for (const own of [undefined, user]) expect(await reaches(own, forwarded)).toBe(false);
  expect(await reaches(node, forwarded, "wrong")).toBe(false);
  expect(await reaches(gateway, forwarded)).toBe(true);
  expect(handler.seen[0]!.from.principal).toBe(NODE_PRINCIPAL);
  for (const [index, claim] of claimsOf(2).entries()) {
    const isObserving = claim[0] === ApiKey.Fetch || claim[0] === ApiKey.FetchSnapshot;
    const attempts = [
      [node, claim],
      [node, claimsOf(3)[index]!],
      [gateway, claim],
      [gateway, claimsOf(GATEWAY_NODE_ID)[index]!],
    ] as const;
    const results = [];
    for (const [own, request] of attempts) results.push(await reaches(own, request));
    expect(results, protocol.apiName(claim[0])).toEqual([true, false, false, isObserving]);
  }
});

type Claim = readonly [protocol.ApiKeyNumber, number, object];

function claimsOf(id: number): Claim[] {
  const partition = {
    partitionIndex: 0,
    leaderId: id,
    leaderEpoch: 1,
    replicaId: id,
    replicaEpoch: 1,
    lastOffsetEpoch: 0,
    lastOffset: 0,
    preferredSuccessors: [],
  };
  const topics = [{ topicName: "t", partitions: [partition] }] as never;
  return [
    [ApiKey.Fetch, 12, protocol.newFetchRequest({ replicaId: id })],
    [ApiKey.Fetch, 15, protocol.newFetchRequest({ replicaState: { replicaId: id, replicaEpoch: 1 } })],
    [ApiKey.FetchSnapshot, 0, protocol.newFetchSnapshotRequest({ replicaId: id })],
    [ApiKey.Vote, 0, protocol.newVoteRequest({ topics })],
    [ApiKey.BeginQuorumEpoch, 0, protocol.newBeginQuorumEpochRequest({ topics })],
    [ApiKey.EndQuorumEpoch, 0, protocol.newEndQuorumEpochRequest({ topics })],
    [ApiKey.BrokerRegistration, 0, protocol.newBrokerRegistrationRequest({ brokerId: id })],
    [ApiKey.BrokerHeartbeat, 0, protocol.newBrokerHeartbeatRequest({ brokerId: id })],
    [ApiKey.AlterPartition, 2, protocol.newAlterPartitionRequest({ brokerId: id })],
  ];
}
