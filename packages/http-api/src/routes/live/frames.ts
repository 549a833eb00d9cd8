/**
 * `POST /frames`: the WebSocket's protocol for networks that block it. The request has all of the client's frames, and
 * the response streams the server's. No state outlives the request, so a load balancer needs no sticky sessions.
 */
import { FramesBody, rejectRequest, WS_LIMITS } from "@vitrine/api";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type, { type Static } from "typebox";
import { releaseCharge, KEY_LIMITED_PAGES } from "@vitrine/http-server";
import { StreamReply } from "../../http/stream-reply.ts";
import type { HttpLimits } from "../../options.ts";
import type { TailGate } from "../../http/tail-gate.ts";
import { ByMediaType, replies } from "../schemas.ts";
import type { Session } from "../../reading/subscriptions/session.ts";
import { MessageWriter } from "../../live/message-writer.ts";
import type { UnsentBytes } from "../../live/unsent-bytes.ts";
import type { RouteScope } from "../scopes.ts";

interface FramesHost {
  readonly limits: HttpLimits;
  readonly gate: TailGate;
  readonly unsent: UnsentBytes;
  /** `release` is called when the session ends. */
  open(request: FastifyRequest, writer: MessageWriter, release: () => void): Session;
}

/** A client that does not read never gets the end of the response. */
const CLOSE_WAIT_MS = 2_000;

export function framesRoute(app: RouteScope, host: FramesHost): void {
  app.post("/frames", {
    schema: {
      tags: ["records"],
      operationId: "exchangeFrames",
      summary: "Subscribe and produce with the WebSocket's frames, where WebSockets are blocked",
      description:
        "The data of each event is one message of the WebSocket, starting with `welcome`. Subscriptions have no credit " +
        "limit; to change them, repeat the request with their cursors. With only `produce` frames, the response ends " +
        "after their results. An event named `close` has the `code` and `reason` with which a WebSocket would close.",
      body: FramesBody,
      response: replies({ 200: new ByMediaType({ "text/event-stream": Type.String() }) }, [400, 413, 415, 422, 503]),
    },
    config: {
      permission: { checkedBy: "each frame has its own permission" },
      allowedWhenReadOnly: true,
      openTo: KEY_LIMITED_PAGES,
      audit: "none",
    },
    // A write's body is a JSON string here, and its escapes can double its size.
    bodyLimit: 2 * host.limits.bufferedBodyBytes,
    async preParsing({ headers, services }) {
      // Subscriptions are small, and must not wait for writes.
      if (!(Number(headers["content-length"]) <= WS_LIMITS.frame)) await services.producer.budget.room();
    },
    handler: async (request, reply) => exchange(request, reply, host),
  });
}

function exchange(
  request: FastifyRequest<{ Body: Static<typeof FramesBody> }>,
  reply: FastifyReply,
  host: FramesHost,
): FastifyReply {
  const { frames, caller } = request.body;
  if (frames.some((frame) => "group" in frame)) {
    const detail = "consumer groups need a WebSocket; without one, join with POST /groups/{group}/members and poll";
    rejectRequest("invalid-frame", detail);
  }
  const release = host.gate.take(request.principal);
  const stream = new StreamReply(request, reply, "text/event-stream");
  // The session checks access, and reports it in frames.
  stream.onRevoked = () => {};
  const isFinite = frames.every(({ t }) => t === "produce");
  const writer = new EventWriter(reply, stream, host.unsent, isFinite ? 1 + frames.length : Infinity);
  const session = host.open(request, writer, release);
  stream.gone.addEventListener("abort", () => session.end());
  session.receive([{ t: "hello" }]);
  if (caller !== undefined && caller !== session.caller) stream.end();
  else session.receive(frames.map((frame) => (frame.t === "sub" && "topics" in frame ? unlimited(frame) : frame)));
  // The response may stay open for days, and `produce` frames have charges of their own.
  releaseCharge(request.raw);
  return reply;
}

/** The client cannot return credit, so the connection's backpressure is the only flow control. */
function unlimited(frame: object): Record<string, unknown> {
  return { ...frame, credit: "auto" };
}

function eventOf(text: string): Buffer {
  return Buffer.from(`data: ${text}\n\n`);
}

class EventWriter extends MessageWriter {
  readonly encode = eventOf;
  readonly isOneWay = true;
  readonly #reply: FastifyReply;
  readonly #stream: StreamReply;
  #responsesLeft: number;

  /** The stream ends after `responses` messages, not counting pings. */
  constructor(reply: FastifyReply, stream: StreamReply, unsent: UnsentBytes, responses: number) {
    super(reply.raw, unsent);
    this.#reply = reply;
    this.#stream = stream;
    this.#responsesLeft = responses;
  }

  get isOpen(): boolean {
    return !this.#stream.ended;
  }

  override send(text: string, onUnsent?: () => void): void {
    super.send(text, onUnsent);
    if (!text.startsWith('{"t":"ping"') && --this.#responsesLeft === 0) this.#stream.end();
  }

  close(code: number, reason: string): void {
    this.#stream.write(`event: close\ndata: ${JSON.stringify({ code, reason })}\n\n`);
    this.#stream.end();
    const timer = setTimeout(() => this.#reply.raw.destroy(), CLOSE_WAIT_MS).unref();
    this.#stream.gone.addEventListener("abort", () => clearTimeout(timer));
  }
}
