import { WS_SUBPROTOCOL } from "@vitrine/api";
import type { ViewMessageFrame } from "./live-types.ts";
import { LiveSocket } from "./live-socket.ts";
import type { OpenTransport } from "./transport.ts";
import { socketTransport, webSocketUrl } from "./ws-transport.ts";

/** Callbacks of the gateway's connection to one broker. */
export interface NodeConnectionHandlers {
  frame(frame: ViewMessageFrame): void;
  /** Called for every view or clock frame. */
  onContact(): void;
  down(): void;
}

/** Watches one broker's `node` view for the gateway, and reconnects until closed. */
export function openNodeConnection(
  baseUrl: string,
  handlers: NodeConnectionHandlers,
  connect = (url: string, protocols: string[]) => new WebSocket(url, protocols),
): { close(): void } {
  const websocket: OpenTransport = (base, events) =>
    socketTransport(connect(webSocketUrl(base), [WS_SUBPROTOCOL]), events);
  const open = { websocket, sse: websocket };
  const socket = new LiveSocket({ gateways: [baseUrl], client: "vitrine-gateway", transport: "websocket", open });
  socket.onStatus((status) => {
    if (status.state === "waiting" || status.state === "refused") handlers.down();
    // A broker's rejection of its own gateway can only be temporary.
    if (status.state === "refused") setTimeout(() => socket.retryNow(), RETRY_MS);
  });
  socket.onClock(() => handlers.onContact());
  socket.watch("node", {
    frame(frame) {
      handlers.onContact();
      handlers.frame(frame);
    },
  });
  socket.start();
  return { close: () => socket.stop() };
}

const RETRY_MS = 5_000;
