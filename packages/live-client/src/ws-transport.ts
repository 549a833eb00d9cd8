import { type ClientFrame, WS_BEARER_PREFIX, WS_PART, WS_SUBPROTOCOL } from "@vitrine/api";
import { newWebSocket } from "./platform.ts";
import { deliverMessage, type Transport, type TransportEvents } from "./transport.ts";

/** Reading `WebSocket.OPEN` makes Node load its HTTP client, and substitutes often lack `socket.OPEN`. */
const OPEN = 1;

/** Uses the global WebSocket of the browser or Node. */
export function openWebSocket(baseUrl: string, events: TransportEvents, token?: string, faults?: boolean): Transport {
  const protocols = token === undefined ? [WS_SUBPROTOCOL] : [WS_SUBPROTOCOL, WS_BEARER_PREFIX + token];
  const url = webSocketUrl(baseUrl) + (faults === false ? "?faults=off" : "");
  return socketTransport(newWebSocket(url, protocols), events);
}

export function webSocketUrl(baseUrl: string): string {
  return `${baseUrl.replace(/^http/, "ws")}/v1/ws`;
}

/** Takes over a WebSocket that is connecting. */
export function socketTransport(socket: WebSocket, events: TransportEvents): Transport {
  let opened = false;
  let isClosed = false;
  let parts = "";
  const finish = (code: number, reason: string) => {
    if (isClosed) return;
    isClosed = true;
    events.closed(code, reason);
  };
  socket.addEventListener("open", () => {
    opened = true;
    events.open();
  });
  socket.addEventListener("message", (event) => {
    const data: unknown = event.data;
    if (isClosed || typeof data !== "string") return;
    if (data[0] === WS_PART.more) {
      parts += data.slice(1);
      return events.progress?.();
    }
    const text = data[0] === WS_PART.last ? parts + data.slice(1) : data;
    parts = "";
    deliverMessage(text, events);
  });
  socket.addEventListener("close", (event) => finish(event.code, event.reason));
  socket.addEventListener("error", () => {
    // On some platforms, a failed connection emits `error` but not `close`.
    if (!opened) finish(1006, "cannot connect");
  });
  const send = (message: ClientFrame | readonly ClientFrame[]) => {
    if (socket.readyState === OPEN) socket.send(JSON.stringify(message));
  };
  return {
    kind: "websocket",
    send,
    sendAll: send,
    close() {
      isClosed = true;
      socket.close();
    },
  };
}
