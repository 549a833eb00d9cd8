/**
 * Sends a request to one broker, at the newest version that both sides support. Every request of the engine passes
 * through here, so this is where read-only mode is enforced.
 */
import type { NodeId } from "@vitrine/core";
import type { CallOptions, CallResult, Engine } from "@vitrine/kafka-client/engine";
import type { TcpPeerNetwork } from "@vitrine/kafka-connections";
import { ApiKey, type FindCoordinatorRequest, isServed, type ConnectionKind } from "@vitrine/protocol/types";
import { earlierForm } from "./earlier-versions.ts";
import { isRead, missingCoordinators } from "./read-only.ts";
import type { ServedVersions } from "./served-versions.ts";

interface Parts {
  readonly engine: Engine;
  readonly clientId: string;
  readonly network: TcpPeerNetwork;
  readonly versions: ServedVersions;
  /** Called for each response, before its caller receives it. */
  readonly onResponse: (node: NodeId) => void;
}

export class BrokerRequests {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async send<Body>(node: NodeId, apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>> {
    const { engine, versions } = this.#parts;
    const { timeoutMs } = options;
    const startedMs = performance.now();
    const serves = await versions.of(node, timeoutMs);
    // The request itself was not sent, whatever happened to the ApiVersions request before it.
    if (!serves.ok) return { ok: false, reason: serves.reason === "refused" ? "refused" : "not-sent" };
    const apiVersion = options.version ?? versions.newest(serves.versions, apiKey);
    if (apiVersion === null || !isServed(serves.versions, apiKey, apiVersion)) return { ok: false, reason: "unserved" };
    if (engine.isReadOnly) {
      if (!isRead(apiKey, apiVersion, body)) return { ok: false, reason: "unserved" };
      const isLookup = apiKey === ApiKey.FindCoordinator;
      const missing = isLookup ? await missingCoordinators(engine, body as FindCoordinatorRequest) : null;
      if (missing !== null) return { ok: true, body: missing as Body, servedBy: node };
    }
    const remainingMs = Math.max(1, timeoutMs - (performance.now() - startedMs));
    const connection = connectionFor(apiKey, options);
    const request = (one: unknown) =>
      this.#request<Body>(node, connection, { apiKey, apiVersion, body: one }, remainingMs);
    const earlier = earlierForm(apiKey, apiVersion, body);
    if (earlier === null) return request(body);
    const responses: unknown[] = [];
    for (const result of await Promise.all(earlier.bodies.map(request))) {
      if (!result.ok) return result;
      responses.push(result.body);
    }
    return { ok: true, body: earlier.merge(responses) as Body, servedBy: node };
  }

  #request<Body>(
    node: NodeId,
    connection: ConnectionKind,
    request: { readonly apiKey: number; readonly apiVersion: number; readonly body: unknown },
    timeoutMs: number,
  ): Promise<CallResult<Body>> {
    const { promise, resolve } = Promise.withResolvers<CallResult<Body>>();
    const { network, clientId } = this.#parts;
    network.request(node, connection, { ...request, clientId }, timeoutMs, (result) => {
      if (result.ok) this.#parts.onResponse(node);
      resolve(result.ok ? { ok: true, body: result.body as Body, servedBy: node } : result);
    });
    return promise;
  }
}

/**
 * A broker serves one request of a connection at a time. If it passes a request on to a frozen node, Apache Kafka waits
 * 30 s, even after that node was replaced. Heartbeats and metadata must not queue behind such requests (MD13).
 */
function connectionFor(apiKey: number, { to, longPoll = false, connection }: CallOptions): ConnectionKind {
  if (connection !== undefined) return `named:${connection}`;
  if (longPoll) return "poll";
  switch (apiKey) {
    case ApiKey.Produce:
    case ApiKey.Fetch:
      return "data";
    case ApiKey.Metadata:
    case ApiKey.DescribeCluster:
    case ApiKey.DescribeConfigs:
      return "metadata";
    // The group coordinator verifies it with the transaction coordinator (KIP-890).
    case ApiKey.TxnOffsetCommit:
      return "transactions";
    // The group coordinator forwards these to share coordinators and partition leaders.
    case ApiKey.DescribeShareGroupOffsets:
    case ApiKey.AlterShareGroupOffsets:
      return "poll";
    case ApiKey.DescribeQuorum:
    case ApiKey.IncrementalAlterConfigs:
      return "forwarded";
    default:
      return to === "controller" ? "forwarded" : "control";
  }
}
