/** Charges HTTP responses to the server's budget of unsent bytes until their clients have read them (TL21). */
import { Readable } from "node:stream";
import type { FastifyInstance, FastifyReply, onSendHookHandler } from "fastify";
import type { Holder, UnsentBytes } from "../live/unsent-bytes.ts";

declare module "fastify" {
  interface FastifyInstance {
    readonly unsent: UnsentBytes;
  }
}

/** A connection costs about as much, and their number is limited. */
const UNCOUNTED_BYTES_MAX = 16 * 1024;
const SINGLE_WRITE_BYTES_MAX = 2 * 1024 * 1024;
const PIECE_BYTES = 256 * 1024;

export class HeldResponse implements Holder {
  readonly isResponse = true;
  readonly #reply: FastifyReply;
  readonly #bodyBytes: number | undefined;

  /** `bodyBytes` is for a body that stays in memory as a whole until its end is sent. */
  constructor(reply: FastifyReply, bodyBytes?: number) {
    this.#reply = reply;
    this.#bodyBytes = bodyBytes;
  }

  /** The socket is checked too, because a response that is queued behind another one is not told that it closed. */
  get destroyed(): boolean {
    const { raw, request } = this.#reply;
    return raw.destroyed || raw.writableFinished || request.raw.socket.destroyed;
  }

  get writableLength(): number {
    return this.#bodyBytes ?? this.#reply.raw.writableLength;
  }

  destroy(): void {
    this.#reply.request.raw.socket.destroy();
  }
}

/** Covers the responses that are sent at once. A `StreamReply` charges its own writes. */
export function chargeResponses(app: FastifyInstance): void {
  const { unsent } = app;
  const onSend: onSendHookHandler = (request, reply, payload, done) => {
    const isWhole = typeof payload === "string" || payload instanceof Uint8Array;
    if (!isWhole || payload.length <= UNCOUNTED_BYTES_MAX || request.method === "HEAD") return done(null, payload);
    if (payload.length <= SINGLE_WRITE_BYTES_MAX) {
      unsent.add(new HeldResponse(reply, payload.length), payload.length);
      return done(null, payload);
    }
    // Node reports no progress within a write, so a slow reader of a large body would look like a stalled one.
    const body = typeof payload === "string" ? Buffer.from(payload) : payload;
    const held = new HeldResponse(reply, body.length);
    unsent.add(held, body.length);
    reply.header("content-length", body.length);
    done(null, Readable.from(piecesOf(body, () => unsent.noteProgress(held))));
  };
  // A route's own hooks run last, and they may compress the body.
  app.addHook("onRoute", (route) => {
    route.onSend = [route.onSend ?? [], onSend].flat();
  });
}

function* piecesOf(body: Uint8Array, onPiece: () => void): Generator<Uint8Array> {
  for (let at = 0; at < body.length; at += PIECE_BYTES) {
    onPiece();
    yield body.subarray(at, at + PIECE_BYTES);
  }
}
