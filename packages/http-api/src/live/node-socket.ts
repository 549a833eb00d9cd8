import { WebSocket as NodeWebSocket } from "ws";
import type { NodeCalls } from "../accounts/api-security.ts";

/**
 * Opens a WebSocket to another process of the cluster, as the node if it is secured. The global class takes no TLS
 * options, and loads Node's whole HTTP client.
 */
export function nodeSocket(calls: NodeCalls | undefined, url: string, protocols: string[]): WebSocket {
  const options = calls && { ...calls.tlsOptions(), headers: { authorization: calls.authorization() } };
  const socket = new NodeWebSocket(calls?.isHttps ? url.replace(/^ws:/, "wss:") : url, protocols, options);
  return socket as unknown as WebSocket;
}
