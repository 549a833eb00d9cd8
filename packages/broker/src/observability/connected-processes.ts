/**
 * This node's connected gateways and services, and the processes that it rejects for their release (RG3, RG4).
 * Gateways and services do not register, so only this shows their releases.
 */
import {
  BEFORE_RELEASE_REPORTS,
  distinctProcesses,
  GATEWAY_NODE_ID,
  isTooOld,
  type ProcessRelease,
  TOO_OLD_FIX,
  tooOldText,
} from "@vitrine/core";
import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { Runtime } from "../runtime/runtime.ts";

const SERVICES = new Map<unknown, ProcessRelease["role"]>([
  ["vitrine-schema-registry", "schema-registry"],
  ["vitrine-connect", "connect"],
  ["vitrine-sql", "sql"],
]);
/** A rejected process has no connection, so it is listed for this long after its last attempt. */
const REJECTED_FOR_MS = 60_000;
const REJECTED_MAX = 100;

interface Sighting {
  readonly process: ProcessRelease;
  readonly via: RequestContext;
}

export class ConnectedProcesses {
  /** The peer network rejects nodes when they log in, so their requests do not arrive here. */
  rejectedNodes: readonly ProcessRelease[] = [];
  /** By connection, so the connection limits bound it. */
  readonly #processes = new Map<string, Sighting>();
  /** By role and address, with the most recent attempt last. */
  readonly #rejected = new Map<string, Sighting & { readonly untilMs: number }>();

  /** False if the request comes from a gateway or service that is too old. */
  admit(request: ApiRequest, via: RequestContext, runtime: Pick<Runtime, "clock" | "logger">): boolean {
    const role = roleOf(request, via);
    if (role === undefined || via.onClosed === undefined || this.#processes.has(via.connectionId)) return true;
    const name = via.remote.replace(/:\d+$/, "");
    const release = /^\d[\w.-]{0,40}$/.exec(via.software?.().version ?? "")?.[0] ?? BEFORE_RELEASE_REPORTS;
    const process = { role, name, release };
    const key = `${role} ${name}`;
    if (!isTooOld(release)) {
      this.#processes.set(via.connectionId, { process, via });
      via.onClosed(() => this.#processes.delete(via.connectionId));
      return true;
    }
    const nowMs = runtime.clock.nowMs();
    const isNew = (this.#rejected.get(key)?.untilMs ?? -Infinity) <= nowMs;
    if (isNew) runtime.logger("error", `${tooOldText([process])}. ${TOO_OLD_FIX}`);
    this.#rejected.delete(key);
    this.#rejected.set(key, { process, via, untilMs: nowMs + REJECTED_FOR_MS });
    if (this.#rejected.size > REJECTED_MAX) this.#rejected.delete(this.#rejected.keys().next().value!);
    return false;
  }

  list(isTrusted: (via: RequestContext) => boolean): ProcessRelease[] {
    return trusted([...this.#processes.values()], isTrusted);
  }

  listRejected(isTrusted: (via: RequestContext) => boolean, nowMs: number): ProcessRelease[] {
    const recent = [...this.#rejected.values()].filter(({ untilMs }) => untilMs > nowMs);
    return [...this.rejectedNodes, ...trusted(recent, isTrusted)];
  }
}

function roleOf({ apiKey, body }: ApiRequest, via: RequestContext): ProcessRelease["role"] | undefined {
  // ApiVersions precedes authentication.
  if (apiKey === ApiKey.ApiVersions) return undefined;
  // Every gateway follows the active controller's log, and serves nothing without it.
  const isGateway =
    via.listener === "peer" &&
    apiKey === ApiKey.Fetch &&
    (body as FetchRequest).replicaState.replicaId === GATEWAY_NODE_ID;
  return isGateway ? "gateway" : SERVICES.get(via.software?.().name);
}

function trusted(sightings: readonly Sighting[], isTrusted: (via: RequestContext) => boolean): ProcessRelease[] {
  return distinctProcesses(sightings.flatMap(({ process, via }) => (isTrusted(via) ? process : [])));
}
