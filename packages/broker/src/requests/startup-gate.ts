/**
 * Holds requests while the node has not caught up with the cluster metadata (B101, B102). With an empty or stale image
 * the node would report that brokers and topics do not exist, and clients would then fail their records and drop their
 * bootstrap addresses.
 */
import { isNode, RELEASE_CHECK_CLIENT_ID } from "@vitrine/core";
import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import { fetcherId } from "@vitrine/replication";
import type { BrokerPart } from "../runtime/broker-part.ts";
import { CONTROLLER_APIS } from "../controller/controller-channel.ts";
import { probeIn } from "../fitness/probe.ts";
import { isMetadataFetch } from "../quorum/metadata-topic.ts";
import type { ApiRequest, Reply, RequestContext } from "../ports.ts";
import { unwrapForwarded } from "./forwarding.ts";
import type { BrokerParts } from "./request.ts";
import { serveRequest } from "./serve-request.ts";

/**
 * Covers a normal start. If the quorum is lost meanwhile, clients should try another broker well before they time out.
 */
const HOLD_MS = 1_000;
const HELD_MAX = 10_000;

/** The APIs that nodes need to elect a controller and to register. None is served from a starting broker's image. */
const CLUSTER_FORMING: ReadonlySet<number> = new Set([
  ApiKey.ApiVersions,
  ApiKey.Vote,
  ApiKey.BeginQuorumEpoch,
  ApiKey.EndQuorumEpoch,
  ApiKey.FetchSnapshot,
  ApiKey.DescribeQuorum,
  ...CONTROLLER_APIS,
]);

interface Held {
  readonly request: ApiRequest;
  readonly from: RequestContext;
  readonly reply: Reply;
}

export class StartupGate implements BrokerPart {
  readonly #parts: BrokerParts;
  readonly #onOpened: () => void;
  readonly #held: Held[] = [];
  #deadlineMs = Infinity;
  #isOpen = false;

  constructor(parts: BrokerParts, onOpened: () => void) {
    this.#parts = parts;
    this.#onOpened = onOpened;
  }

  /** Stays true: a broker that is fenced or cut off later serves from the metadata it has, as in Kafka. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Inside a turn: serves the request now, or holds it. */
  serve(request: ApiRequest, from: RequestContext, reply: Reply): void {
    if (this.#isOpen || (formsCluster(request, from) && !this.#needsAcls(request, from)))
      return serveRequest(this.#parts, request, from, reply);
    if (this.#held.length === 0) this.#deadlineMs = this.#parts.runtime.nowMs + HOLD_MS;
    if (this.#held.push({ request, from, reply }) >= HELD_MAX) this.#rejectHeld();
  }

  tick(): void {
    if (this.#isOpen) return;
    if (this.#hasCaughtUp()) {
      this.#isOpen = true;
      for (const { request, from, reply } of this.#takeHeld()) serveRequest(this.#parts, request, from, reply);
      this.#onOpened();
    } else if (this.#parts.runtime.nowMs >= this.#deadlineMs) this.#rejectHeld();
  }

  nextDeadlineMs(): number {
    return this.#deadlineMs;
  }

  /** Controller requests need not wait, because a controller becomes active only after it has loaded the ACLs (BA8). */
  #needsAcls(request: ApiRequest, from: RequestContext): boolean {
    const { access } = this.#parts;
    if (!access.isEnabled || request.apiKey !== ApiKey.DescribeQuorum) return false;
    return !isNode(from.principal) || !isNode(unwrapForwarded(request, from)[1].principal);
  }

  /** All at once, so that no request of a connection is served after an earlier one was rejected. */
  #rejectHeld(): void {
    for (const { reply } of this.#takeHeld())
      this.#parts.runtime.errors.run("answer", "a request to a starting node", () => reply("close"));
  }

  #takeHeld(): Held[] {
    this.#deadlineMs = Infinity;
    return this.#held.splice(0);
  }

  #hasCaughtUp(): boolean {
    const { lifecycle, quorum, runtime } = this.#parts;
    const image = this.#parts.image();
    if (lifecycle) {
      // The heartbeat response can arrive before the record that unfences this broker, and an earlier process may still
      // be listed as unfenced.
      const registration = image.brokers.get(runtime.config.nodeId);
      return registration?.epoch === lifecycle.brokerEpoch && !registration.fenced;
    }
    // A new leader's high watermark covers all earlier commits only once a record of its own epoch is committed.
    const { epoch, leaderHighWatermark } = quorum.raft.view();
    return leaderHighWatermark !== null && image.epoch === epoch && image.offset >= leaderHighWatermark;
  }
}

function formsCluster({ apiKey, clientId, body }: ApiRequest, { listener }: RequestContext): boolean {
  if (listener === "client") return false;
  if (apiKey === ApiKey.DescribeCluster) return probeIn(body) !== null || clientId === RELEASE_CHECK_CLIENT_ID;
  if (apiKey !== ApiKey.Fetch) return CLUSTER_FORMING.has(apiKey);
  // Followers treat every error as retriable.
  return isMetadataFetch(body as FetchRequest) || fetcherId(body as FetchRequest) >= 0;
}
