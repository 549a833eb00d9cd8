import type { PeerNetwork } from "@vitrine/broker";
import { ANONYMOUS } from "@vitrine/core";
import { type Caller, sharedCluster, type Target } from "@vitrine/kafka-client/engine";
import { Controller } from "@vitrine/metadata";
import { ApiKey, newListPartitionReassignmentsRequest, newMetadataRequest } from "@vitrine/protocol/types";
import { afterAll, expect, test, vi } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { embeddedEngine } from "./embedded.ts";

const node = await startBroker();
afterAll(() => node.stop());

const ALICE = {
  principal: { type: "User", name: "alice" },
  actor: { principal: "User:alice", via: "http", address: null, software: null },
} satisfies Caller;

const sent: string[] = [];
const network = (name: string): PeerNetwork => ({
  setEndpoints: () => undefined,
  probe: () => undefined,
  onPeerEvent: () => undefined,
  request(_to, _connectionKind, { clientId }, _timeoutMs, onResult) {
    sent.push(`${name} ${clientId}`);
    onResult({ ok: false, reason: "refused" });
  },
});
const { broker } = node;
const cluster = sharedCluster(
  embeddedEngine({ broker, peers: network("peer"), clients: network("client"), nowMs: () => performance.now() }),
);
const metadata = (caller: Caller, to: Target) =>
  cluster.engineFor(caller).call(ApiKey.Metadata, newMetadataRequest({ topics: [] }), { to, timeoutMs: 30_000 });

test("a request to this node has the caller's principal", async () => {
  const submit = vi.spyOn(broker, "submit");
  expect((await metadata(ALICE, "self")).ok).toBe(true);
  expect(submit.mock.calls.map(([, from]) => from.principal)).toEqual([ALICE.principal]);
});

test("a request to the controller and an audit log entry have the caller's principal and actor", async () => {
  const call = vi.spyOn(broker, "callController");
  const decide = vi.spyOn(Controller.prototype, "decide");
  const engine = cluster.engineFor(ALICE);
  const request = newListPartitionReassignmentsRequest({ topics: null });
  await engine.call(ApiKey.ListPartitionReassignments, request, { to: "controller", timeoutMs: 30_000 });
  engine.noteAction("delete-groups", [{ of: "group", name: "g", field: "group", before: "empty", after: null }]);
  expect(call.mock.calls.map((parameters) => parameters[4])).toEqual([ALICE, ALICE]);
  await expect.poll(() => engine.auditLog!.entries().map(({ by }) => by)).toEqual([ALICE.actor]);
  const commands = decide.mock.calls.flatMap(([{ type, principal }]) => (principal?.name === "alice" ? [type] : []));
  expect(commands).toEqual(["listPartitionReassignments", "noteAction"]);
});

test("a request to another broker carries a principal only over the peer listener, which trusts it", async () => {
  await metadata(ALICE, { node: 2 });
  await metadata({ principal: { ...ANONYMOUS } }, { node: 2 });
  expect(sent).toEqual(["peer for:10:User:alicevitrine-http", "client vitrine-http"]);
});
