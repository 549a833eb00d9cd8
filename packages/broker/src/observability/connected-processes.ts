/** This node's connected gateways and services. They do not register, so only this shows their releases. */
import { GATEWAY_NODE_ID, type ProcessRelease, UNREPORTED_RELEASE, distinctProcesses } from "@vitrine/core";
import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import type { ApiRequest, RequestContext } from "../ports.ts";

const SERVICES = new Map<unknown, ProcessRelease["role"]>([
  ["vitrine-schema-registry", "schema-registry"],
  ["vitrine-connect", "connect"],
  ["vitrine-sql", "sql"],
]);

export class ConnectedProcesses {
  /** By connection, so the connection limits bound it. */
  readonly #processes = new Map<string, { readonly process: ProcessRelease; readonly via: RequestContext }>();

  record({ apiKey, body }: ApiRequest, via: RequestContext): void {
    // ApiVersions precedes authentication.
    if (apiKey === ApiKey.ApiVersions || via.onClosed === undefined) return;
    const software = via.software?.();
    // Every gateway follows the active controller's log.
    const isGateway =
      via.listener === "peer" &&
      apiKey === ApiKey.Fetch &&
      (body as FetchRequest).replicaState.replicaId === GATEWAY_NODE_ID;
    const role = isGateway ? "gateway" : SERVICES.get(software?.name);
    if (role === undefined || this.#processes.has(via.connectionId)) return;
    const name = via.remote.replace(/:\d+$/, "");
    const release = /^\d[\w.-]{0,40}$/.exec(software?.version ?? "")?.[0] ?? UNREPORTED_RELEASE;
    this.#processes.set(via.connectionId, { process: { role, name, release }, via });
    via.onClosed(() => this.#processes.delete(via.connectionId));
  }

  list(isTrusted: (via: RequestContext) => boolean): ProcessRelease[] {
    return distinctProcesses(
      [...this.#processes.values()].flatMap(({ process, via }) => (isTrusted(via) ? process : [])),
    );
  }
}
