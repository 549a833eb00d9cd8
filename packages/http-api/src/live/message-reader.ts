/** Parses a WebSocket's messages in order, each once there is memory for it (BM7). */
import { CLOSE, ProblemError } from "@vitrine/api";
import { bodyMemory, jsonExpansion } from "@vitrine/http-server";
import type { WebSocket } from "ws";
import { parseMessage } from "../reading/subscriptions/client-frames.ts";
import type { Session } from "../reading/subscriptions/session.ts";

/** One message is parsed at a time, and one of this size takes about 1 MiB at most. */
const UNCHARGED_BYTES_MAX = 16 * 1024;

export function readMessages(socket: WebSocket, session: Session): void {
  /** The messages that had been read when the socket was paused. Null unless one waits for memory. */
  let behind: (Buffer | null)[] | null = null;

  const deliver = (data: Buffer | null, chargedBytes: number) => {
    try {
      session.receive(data && parseMessage(data.toString()));
    } finally {
      if (chargedBytes > 0) bodyMemory.release(chargedBytes);
    }
  };
  const reject = (error: unknown) => {
    if (!(error instanceof ProblemError)) throw error;
    if (error.problem.status === 413)
      session.close(CLOSE.frameTooLarge, "the message needs too much memory; split its lists");
    else session.close(CLOSE.tooMany, "the server has no memory for the message; retry later");
  };
  const resume = () => {
    const messages = behind!;
    behind = null;
    socket.resume();
    for (const data of messages) take(data);
  };
  const take = (data: Buffer | null) => {
    if (behind !== null) return void behind.push(data);
    if (data === null || data.length <= UNCHARGED_BYTES_MAX) return deliver(data, 0);
    if (socket.readyState !== socket.OPEN) return;
    let admitted: number | Promise<number>;
    try {
      admitted = bodyMemory.admit(jsonExpansion(data));
    } catch (error) {
      return reject(error);
    }
    if (typeof admitted === "number") return deliver(data, admitted);
    behind = [];
    socket.pause();
    void admitted.then((bytes) => deliver(data, bytes), reject).finally(resume);
  };
  socket.on("message", (data: Buffer, isBinary) => take(isBinary ? null : data));
}
