/**
 * Forwards requests for a member that another process hosts. The member name identifies the broker, and a request is
 * forwarded at most once.
 */
import { httpProblem, kafkaProblem } from "@vitrine/api";
import type { BrokerInfo, Engine } from "@vitrine/engine";
import type { FastifyReply, FastifyRequest } from "fastify";
import { ProblemError } from "@vitrine/operations";
import { NoAnswer, passOn } from "../http/pass-on.ts";

/** The header that marks a forwarded request. */
export const HOP = "vitrine-hop";
/** Longer than the longest poll. */
const ANSWER_MS = 75_000;

/** The other broker that hosts the member, or null if this process should handle the request. */
export function holderOf(engine: Engine, member: string, request: FastifyRequest): BrokerInfo | null {
  const id = /^broker(\d{1,10})-[0-9a-f]{10}$/.exec(member)?.[1];
  if (id === undefined || Number(id) === engine.selfId || request.headers[HOP] !== undefined) return null;
  const broker = engine.broker(Number(id));
  return broker === undefined || broker.httpPort === 0 ? null : broker;
}

interface PassedOn {
  /** Why the request goes to this broker, for error messages. */
  readonly has?: "hosts this member" | "leads the partition";
  readonly broker: BrokerInfo;
  readonly signal: AbortSignal;
  /** The decompressed body, if it has already been read. */
  readonly body?: Uint8Array | undefined;
}

/** Fails with 503 if the broker is unreachable, and with 502 if its response is lost. */
export async function passToBroker(
  request: FastifyRequest,
  reply: FastifyReply,
  { broker, signal, body, has = "hosts this member" }: PassedOn,
): Promise<FastifyReply> {
  try {
    return await passOn(request, reply, {
      hostname: broker.httpHost ?? broker.host,
      port: broker.httpPort,
      path: request.raw.url ?? "/",
      headers: { [HOP]: "1" },
      servedBy: `broker ${broker.id}`,
      body,
      signal,
      silenceMs: ANSWER_MS,
    });
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    throw new ProblemError((error.wasConnected ? brokeOff : unreachable)(broker, has));
  }
}

type Has = NonNullable<PassedOn["has"]>;

function unreachable({ id }: BrokerInfo, has: Has) {
  return kafkaProblem("BROKER_NOT_AVAILABLE", `broker ${id} ${has} but is unreachable over HTTP`, {
    retriable: true,
    side_effects: "none",
    hint:
      has === "hosts this member"
        ? "if the broker is down, join again; consumption resumes at the committed offsets"
        : "if the broker is down, a new leader will be elected shortly; retry",
  });
}

function brokeOff({ id }: BrokerInfo, has: Has) {
  return httpProblem({
    status: 502,
    slug: "answer-lost",
    title: "Response lost",
    detail: `broker ${id}, which ${has}, received the request but did not respond`,
    sideEffects: "possible",
    hint: has === "hosts this member" ? "poll again; uncommitted records are redelivered" : "retry the request",
  });
}
