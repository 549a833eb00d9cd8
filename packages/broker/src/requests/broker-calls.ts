/**
 * Sends requests from this broker to any broker, including itself, because this broker may be the partition's leader.
 */
import type { NodeId } from "@vitrine/core";
import type { ApiRequest, ConnectionKind, Reply } from "../ports.ts";
import type { Runtime } from "../runtime/runtime.ts";

export class BrokerCalls {
  readonly #runtime: Runtime;
  readonly #serve: (request: ApiRequest, reply: Reply) => void;

  /** `serve` handles a request to this broker, within the current turn. */
  constructor(runtime: Runtime, serve: (request: ApiRequest, reply: Reply) => void) {
    this.#runtime = runtime;
    this.#serve = serve;
  }

  /** Calls `onResult` once, in a later turn. null means that no response arrived, so the outcome is unknown. */
  call<Body>(
    to: NodeId,
    connectionKind: ConnectionKind,
    message: Pick<ApiRequest, "apiKey" | "body">,
    onResult: (body: Body | null) => void,
  ): void {
    const { config, settings, network } = this.#runtime;
    const enqueue = (run: () => void) => this.#runtime.enqueue(run);
    const request = { ...message, apiVersion: -1, clientId: `node-${config.nodeId}` };
    if (to === config.nodeId)
      enqueue(() =>
        this.#serve(request, (body) => enqueue(() => onResult(body === "close" ? null : (body as Body | null)))),
      );
    else
      network.request(to, connectionKind, request, settings.peerRequestTimeoutMs, (result) =>
        enqueue(() => onResult(result.ok ? (result.body as Body) : null)),
      );
  }
}
