import { WebSocket as NodeWebSocket } from "ws";
import type { NodeCalls } from "./api-security.ts";

/** Opens a WebSocket to another process of the cluster, as the node. The global class takes no TLS options. */
export function nodeSocket(calls: NodeCalls, url: string, protocols: string[]): WebSocket {
  const options = { ...calls.tlsOptions(), headers: { authorization: calls.authorization() } };
  const socket = new NodeWebSocket(calls.isHttps ? url.replace(/^ws:/, "wss:") : url, protocols, options);
  return socket as unknown as WebSocket;
}
