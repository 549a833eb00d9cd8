/** Applies fault rules to Kafka requests, between the listener and everything that serves them. */
import { type InjectedFault, isNode, OWN_SOFTWARE } from "@vitrine/core";
import {
  ApiKey,
  apiName,
  CLIENT_ADVERTISED,
  FAULTS_TAG,
  type FetchResponse,
  INTERNAL_OPERATIONS,
  jsonTag,
  newDescribeClusterResponse,
  payloadOf,
} from "@vitrine/protocol/types";
import { mayUse } from "../authorization/operation-gate.ts";
import { type ApiRequest, type Reply, type RequestContext } from "../ports.ts";
import { unwrapForwarded } from "../requests/forwarding.ts";
import type { BrokerParts } from "../requests/request.ts";
import { FaultTarget, withSessionPartitions } from "./fault-target.ts";
import type { NodeFaults } from "./node-faults.ts";

interface Server {
  serve(request: ApiRequest, from: RequestContext, reply: Reply): void;
}

interface Exchange {
  readonly request: ApiRequest;
  readonly from: RequestContext;
  readonly reply: Reply;
}

export class FaultGate {
  readonly faults: NodeFaults;
  readonly #parts: BrokerParts;
  readonly #next: Server;
  /**
   * The connections with a request that a rule is holding, and their later requests, which must not overtake it. The
   * listener limits how many a connection has. "closing": a rule has cut the connection, so nothing more is served.
   */
  readonly #blocked = new Map<string, Exchange[] | "closing">();

  constructor(parts: BrokerParts, faults: NodeFaults, next: Server) {
    this.#parts = parts;
    this.faults = faults;
    this.#next = next;
  }

  /** Runs within a turn. */
  serve(request: ApiRequest, from: RequestContext, reply: Reply): void {
    if (from.listener !== "client") {
      if (request.apiKey !== ApiKey.DescribeCluster || !this.#servePoll(request, from, reply))
        this.#next.serve(request, from, reply);
      return;
    }
    const waiting = this.#blocked.size === 0 ? undefined : this.#blocked.get(from.connectionId);
    if (waiting === "closing") this.#reply(reply, "close");
    else if (waiting !== undefined) waiting.push({ request, from, reply });
    else if (request.apiKey === ApiKey.Fetch) this.#serveFetch(request, from, reply);
    else if (this.faults.ruleCount === 0) this.#next.serve(request, from, reply);
    else this.#claim({ request, from, reply });
  }

  /**
   * Only a holder of the cluster secret can reach the peer listener, and it must act for itself (FI9). Any other poll,
   * and a malformed one, is left to the operation gate, which rejects it.
   */
  #servePoll(request: ApiRequest, from: RequestContext, reply: Reply): boolean {
    const { syncFaults } = INTERNAL_OPERATIONS;
    const poll = payloadOf(request.body as object, syncFaults);
    if (poll === null) return false;
    const senders = [from, unwrapForwarded(request, from)[1]];
    if (!senders.every((sender) => mayUse(this.#parts, syncFaults, request, sender))) return false;
    this.faults.sync(poll, (claims) =>
      this.#reply(reply, newDescribeClusterResponse({ unknownTags: [jsonTag(FAULTS_TAG, { claims })] })),
    );
    return true;
  }

  /** A rule acts on the response, so that a fetch that was already waiting cannot deliver a later record (FI4). */
  #serveFetch(sent: ApiRequest, from: RequestContext, reply: Reply): void {
    this.#next.serve(sent, from, (response, muteMs) => {
      const body = response as FetchResponse | "close";
      if (this.faults.ruleCount === 0 || body === "close" || body.errorCode !== 0 || isExemptFromFaults(from))
        return reply(body, muteMs);
      const request = withSessionPartitions(sent, this.#parts.sessions.partitionsOf(body.sessionId));
      const exchange = { request, from, reply: (faulty: Parameters<Reply>[0]) => reply(faulty, muteMs) };
      const target = new FaultTarget(request, this.#parts.image());
      this.faults.claim(target.subject(this.#parts.runtime.config.nodeId), (fault) => {
        if (fault === null) this.#reply(exchange.reply, body);
        else fault.wait(fault.rule.delayMs, () => this.#respond(exchange, target, fault, body));
      });
    });
  }

  #claim(exchange: Exchange): void {
    const { request, from, reply } = exchange;
    if (!CLIENT_ADVERTISED.has(request.apiKey) || isExemptFromFaults(from))
      return this.#next.serve(request, from, reply);
    const target = new FaultTarget(request, this.#parts.image());
    const waiting: Exchange[] = [];
    this.#blocked.set(from.connectionId, waiting);
    const resume = (fault: InjectedFault | null) => {
      this.#blocked.delete(from.connectionId);
      if (fault === null) this.#next.serve(request, from, reply);
      else this.#inject(exchange, target, fault);
      for (const later of waiting) this.serve(later.request, later.from, later.reply);
    };
    this.faults.claim(target.subject(this.#parts.runtime.config.nodeId), (fault) => {
      if (fault === null || fault.rule.delayMs === 0) resume(fault);
      else fault.wait(fault.rule.delayMs, () => resume(fault));
    });
  }

  #inject(exchange: Exchange, target: FaultTarget, fault: InjectedFault): void {
    const { request, from } = exchange;
    const { disconnect, error, isApplied } = fault.rule;
    if (disconnect !== null && from.onClosed !== undefined) {
      this.#blocked.set(from.connectionId, "closing");
      from.onClosed(() => this.#parts.runtime.enqueue(() => this.#blocked.delete(from.connectionId)));
    }
    // They are served as the client's own requests, so a client cannot evict a member that it could not remove (FI15).
    if (error === "UNKNOWN_MEMBER_ID")
      for (const eviction of target.evictions(fault.rule)) this.#next.serve(eviction, from, () => {});
    const isWhole = error === null || isApplied;
    const body = isWhole ? request.body : target.rest(fault.rule);
    if (disconnect === "before" || body === null) return this.#respond(exchange, target, fault, null);
    this.#next.serve({ ...request, body }, from, (response, muteMs) => {
      // As in Kafka, a producer with acks=0 learns of an error only by losing its connection.
      const isLost = response === "close" || (response === null && error !== null);
      const reply: Reply = (faulty) => exchange.reply(isLost ? "close" : faulty, muteMs);
      this.#respond({ request, from, reply }, target, fault, isLost ? null : (response as object | null));
    });
  }

  /** `response` is that of the part of the request that was served, if any. */
  #respond(
    { request, from, reply }: Exchange,
    target: FaultTarget,
    fault: InjectedFault,
    response: object | null,
  ): void {
    const { id, disconnect, error, responseDelayMs } = fault.rule;
    const send = () => {
      if (disconnect !== null) {
        from.recordRejection?.(`sent ${apiName(request.apiKey)}, and fault rule ${id} closed the connection`);
        this.#reply(reply, "close");
      } else if (error === null) this.#reply(reply, response);
      else this.#reply(reply, target.fail(fault.rule, response));
    };
    if (responseDelayMs === 0) send();
    else fault.wait(responseDelayMs, send);
  }

  /** An error while writing a response must not end the turn. */
  #reply(reply: Reply, body: Parameters<Reply>[0]): void {
    this.#parts.runtime.errors.run("answer", "a response that a fault rule held", () => reply(body));
  }
}

/** A request from a closed connection, such as a parked fetch, would use up a hit that no client sees (FI5). */
export function isExemptFromFaults({ principal, software, isClosed }: RequestContext): boolean {
  return isNode(principal) || OWN_SOFTWARE.has(software?.().name) || isClosed?.() === true;
}
