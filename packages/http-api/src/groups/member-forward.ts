/**
 * Forwards requests for a member that another process hosts. The member name identifies the broker, and a request is
 * forwarded at most once.
 */
import { httpProblem, kafkaProblem, ProblemError } from "@vitrine/api";
import type { BrokerInfo, Engine } from "@vitrine/kafka-client/engine";
import type { FastifyReply, FastifyRequest } from "fastify";
import { NoResponseError, proxyRequest } from "../http/proxy.ts";

/** The header that marks a forwarded request. */
export const HOP = "vitrine-hop";
/** Longer than the longest poll. */
const RESPONSE_TIMEOUT_MS = 75_000;

/** The other broker that hosts the member, or null if this process should handle the request. */
export function hostingBroker(engine: Engine, member: string, request: FastifyRequest): BrokerInfo | null {
  const id = /^broker(\d{1,10})-[0-9a-f]{10}$/.exec(member)?.[1];
  if (id === undefined || Number(id) === engine.selfId || request.headers[HOP] !== undefined) return null;
  const broker = engine.broker(Number(id));
  return broker === undefined || broker.httpPort === 0 ? null : broker;
}

interface ForwardOptions {
  /** Why the request goes to this broker, for error messages. */
  readonly relation?: "hosts this member" | "leads the partition";
  readonly broker: BrokerInfo;
  readonly signal: AbortSignal;
  /** The decompressed body, if it has already been read. */
  readonly body?: Uint8Array | undefined;
}

/** Fails with 503 if the broker is unreachable, and with 502 if its response is lost. */
export async function forwardToBroker(
  request: FastifyRequest,
  reply: FastifyReply,
  { broker, signal, body, relation = "hosts this member" }: ForwardOptions,
): Promise<FastifyReply> {
  try {
    return await proxyRequest(request, reply, {
      hostname: broker.httpHost ?? broker.host,
      port: broker.httpPort,
      path: request.clientUrl,
      headers: { [HOP]: "1" },
      servedBy: `broker ${broker.id}`,
      body,
      signal,
      idleTimeoutMs: RESPONSE_TIMEOUT_MS,
    });
  } catch (error) {
    if (!(error instanceof NoResponseError)) throw error;
    throw new ProblemError((error.wasConnected ? responseLost : unreachable)(broker, relation));
  }
}

type Relation = NonNullable<ForwardOptions["relation"]>;

function unreachable({ id }: BrokerInfo, relation: Relation) {
  return kafkaProblem("BROKER_NOT_AVAILABLE", `broker ${id} ${relation} but is unreachable over HTTP`, {
    retriable: true,
    side_effects: "none",
    hint:
      relation === "hosts this member"
        ? "if the broker is down, join again; consumption resumes at the committed offsets"
        : "if the broker is down, a new leader will be elected shortly; retry",
  });
}

function responseLost({ id }: BrokerInfo, relation: Relation) {
  return httpProblem("answer-lost", `broker ${id}, which ${relation}, received the request but did not respond`, {
    sideEffects: "possible",
    hint: relation === "hosts this member" ? "poll again; uncommitted records are redelivered" : "retry the request",
  });
}
