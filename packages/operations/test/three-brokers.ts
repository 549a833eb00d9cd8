/**
 * Three real brokers and a gateway's engine in the test's thread, for code that moves replicas or controls processes.
 * The brokers are a `SmallCluster`, whose virtual time the caller advances.
 */
import type { ProcessRow } from "@vitrine/api";
import { GATEWAY_NODE_ID, NODE_PRINCIPAL } from "@vitrine/core";
import { newestVersion, PEER_ADVERTISED, type PeerNetwork, type PeerResult } from "@vitrine/protocol";
import { embeddedEngine } from "../../broker/src/embedded-engine/embedded.ts";
import { SmallCluster } from "../../broker/test/small-cluster.ts";
import { FEW_COORDINATORS } from "../../connect/test/one-broker.ts";
import type { ProcessControl } from "../src/cluster/process-control.ts";

export type ThreeBrokers = ReturnType<typeof threeBrokers>;

/** The gateway's own requests are a node's, which no ACL limits. */
export const WITH_AUTHORIZER = { "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer" };

const STATE_AFTER = {
  kill: "exited",
  stop: "exited",
  restart: "running",
  freeze: "frozen",
  unfreeze: "running",
  isolate: "isolated",
  rejoin: "running",
} as const;

export function threeBrokers(settings: Readonly<Record<string, string>> = {}) {
  const cluster = new SmallCluster({ ...FEW_COORDINATORS, "group.initial.rebalance.delay.ms": "0", ...settings });
  cluster.wallErrorMs = Date.now() - 1_700_000_000_000 - Math.floor(cluster.nowMs);
  cluster.addObserver(GATEWAY_NODE_ID);
  const gateway = cluster.broker(GATEWAY_NODE_ID);
  const engine = embeddedEngine({ broker: gateway, peers: gatewayNetwork(cluster), nowMs: () => performance.now() });
  cluster.until(() => engine.brokers().filter(({ fenced }) => !fenced).length === 3, "the gateway to see all brokers");
  return { cluster, gateway, engine, control: processControlOf(cluster) };
}

/** The brokers' time advances in fixed steps, so a busy machine cannot cause timeouts among them. */
export function runningBrokers(settings: Readonly<Record<string, string>> = {}) {
  const brokers = threeBrokers(settings);
  const ticker = setInterval(() => brokers.cluster.pass(2), 0);
  return { ...brokers, stop: () => clearInterval(ticker) };
}

function gatewayNetwork(cluster: SmallCluster): PeerNetwork {
  return {
    setEndpoints: () => undefined,
    probe: () => undefined,
    onPeerEvent: () => undefined,
    request(to, _connectionKind, request, timeoutMs, onResult) {
      const node = cluster.nodes.get(to);
      if (!node?.alive) return queueMicrotask(() => onResult({ ok: false, reason: "refused" }));
      let isOpen = true;
      const end = (result: PeerResult) => {
        clearTimeout(timer);
        if (isOpen) onResult(result);
        isOpen = false;
      };
      const timer = setTimeout(end, timeoutMs, { ok: false, reason: "timeout" });
      const apiVersion = request.apiVersion < 0 ? newestVersion(PEER_ADVERTISED, request.apiKey)! : request.apiVersion;
      const from = { listener: "peer", connectionId: "gateway", remote: "gateway", principal: NODE_PRINCIPAL } as const;
      node.broker.submit({ ...request, apiVersion }, from, (body) =>
        end(body === "close" ? { ok: false, reason: "disconnected" } : { ok: true, body }),
      );
    },
  };
}

/** A frozen broker comes back as a new process, and an isolated one still reaches the others. */
function processControlOf(cluster: SmallCluster): ProcessControl {
  const states = new Map<number, ProcessRow["state"]>([1, 2, 3].map((id) => [id, "running"]));
  const rowOf = (id: number): ProcessRow => {
    const rest = { pid: null, since_ms: 0, exit: null, verbs: [], unsupported: {} };
    return { kind: "broker", id, roles: [id <= 3 ? "controller" : "broker"], state: states.get(id)!, ...rest };
  };
  return {
    rows: () => Array.from(states.keys(), rowOf),
    onChange: () => () => undefined,
    async run({ verb, id }) {
      if (verb === "isolate") cluster.silentPorts.add(id);
      else cluster.silentPorts.delete(id);
      if (verb === "freeze") cluster.freeze(id);
      if (["kill", "stop", "restart", "unfreeze"].includes(verb)) cluster.kill(id);
      if (verb === "restart" || verb === "unfreeze") cluster.restart(id);
      states.set(id, STATE_AFTER[verb]);
      return { ok: true, reply: { verb, process: rowOf(id) } };
    },
    async resize({ remove, dryRun }) {
      const id = remove ?? Math.max(...states.keys()) + 1;
      if (dryRun) return { ok: true, id };
      if (remove === null) cluster.addBroker(id);
      else cluster.kill(id);
      if (!states.delete(id)) states.set(id, "running");
      return { ok: true, id };
    },
    playFullDisk: (id, forMs) => cluster.nodes.get(id)!.store.disk.setNearlyFull(forMs > 0),
  };
}
