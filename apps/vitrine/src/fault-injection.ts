/** The fault rules of `startVitrine()`. Its types are published, so they cannot refer to the workspace's packages. */
import { performance } from "node:perf_hooks";
import { objectOf } from "../../../packages/core/src/chosen-names.ts";

export type FaultRequest =
  | ("Produce" | "Fetch" | "Metadata" | "FindCoordinator" | "ApiVersions" | "SaslHandshake" | "SaslAuthenticate")
  | `Offset${"Commit" | "Fetch" | "Delete" | "ForLeaderEpoch"}`
  | ("JoinGroup" | "SyncGroup" | "Heartbeat" | "LeaveGroup" | "ShareFetch" | "ShareAcknowledge")
  | `${"Consumer" | "Share"}Group${"Heartbeat" | "Describe"}`
  | ("InitProducerId" | "AddPartitionsToTxn" | "AddOffsetsToTxn" | "TxnOffsetCommit" | "EndTxn" | "WriteTxnMarkers")
  | `Create${"Topics" | "Partitions" | "Acls"}`
  | `Delete${"Topics" | "Records" | "Groups" | "Acls" | "ShareGroupOffsets"}`
  | `List${"Offsets" | "Groups" | "Transactions" | "ConfigResources" | "PartitionReassignments"}`
  | `Describe${"Cluster" | "Quorum" | "LogDirs" | "TopicPartitions" | "Groups" | "Producers" | "Transactions" | "Acls"}`
  | `${"Describe" | "Alter"}${"Configs" | "ClientQuotas" | "UserScramCredentials" | "ShareGroupOffsets"}`
  | ("IncrementalAlterConfigs" | "AlterPartitionReassignments" | "ElectLeaders" | "UnregisterBroker" | "UpdateFeatures")
  | ("GetTelemetrySubscriptions" | "PushTelemetry");

export interface FaultOptions {
  /** A Kafka request, with the HTTP routes and WebSocket frames that do the same. Default: every type. */
  readonly request?: FaultRequest;
  readonly via?: "kafka" | "http" | "websocket";
  readonly topic?: string;
  readonly partition?: number;
  /** A consumer group or a queue. */
  readonly group?: string;
  readonly clientId?: string;
  readonly transactionalId?: string;
  /** Only requests to the broker with this id. */
  readonly broker?: number;
  /** Any Kafka error, such as `NOT_ENOUGH_REPLICAS`. */
  readonly error?: string;
  /** The request takes effect although it returns the error, as after `REQUEST_TIMED_OUT`. */
  readonly applied?: boolean;
  /** Closes the connection before or after the request takes effect. */
  readonly disconnect?: "before" | "after";
  /** Holds the request before it takes effect. */
  readonly delayMs?: number;
  /** Holds the response after the request has taken effect. */
  readonly responseDelayMs?: number;
  /** Counts the requests as hits, and does not change them. */
  readonly countOnly?: boolean;
  /** The rule ends after this many hits in the whole cluster. Default: no limit. */
  readonly times?: number;
  /** This many selected requests pass first. */
  readonly skip?: number;
  /** The share of the selected requests that the rule takes, above 0 and at most 1. */
  readonly share?: number;
  /** Determines which requests make up the share. Default: 1. */
  readonly seed?: number;
  /** Default: five minutes. */
  readonly expiresInMs?: number;
}

/** A request that a rule has taken. A field that the request does not have is null. */
export interface FaultHit {
  /** In milliseconds since 1970. */
  readonly timeMs: number;
  readonly request: FaultRequest;
  readonly via: "kafka" | "http" | "websocket";
  readonly broker: number | null;
  readonly clientId: string | null;
  readonly topic: string | null;
  readonly partitions: readonly number[] | null;
  readonly group: string | null;
}

export interface FaultStatus {
  readonly state: "active" | "exhausted" | "expired" | "removed";
  /** The number of requests that the rule has taken. */
  readonly hits: number;
  /** Also counts the requests that `skip` and `share` let pass. */
  readonly selected: number;
  /** The last 100, oldest first. */
  readonly lastHits: readonly FaultHit[];
  /** Why the rule may miss requests: for example, its topic does not exist. */
  readonly warnings: readonly string[];
}

/** A rule that is in force. It is removed at the end of an `await using` block. */
export interface InjectedFault extends AsyncDisposable {
  readonly id: number;
  /** The number of requests that the rule has taken so far. */
  hits(): Promise<number>;
  status(): Promise<FaultStatus>;
  /**
   * Resolves when the rule has taken `count` requests: by default its `times`, or else one. A request is counted when
   * the rule takes it, before any delay. Rejects if the rule ends first, or after `timeoutMs` (default: 30,000).
   */
  waitForHits(count?: number, options?: { readonly timeoutMs?: number }): Promise<readonly FaultHit[]>;
  /** Ends the rule, and releases the requests that it delays. Further calls have no effect. */
  remove(): Promise<void>;
}

/**
 * Sends a request to the cluster, and resolves with the JSON response. An error response rejects, with its `status`.
 */
export type Send = <Reply>(failure: string, method: string, path: string, body?: object | string) => Promise<Reply>;

interface FaultReply extends Omit<FaultStatus, "lastHits"> {
  readonly id: number;
  readonly description: string;
  readonly last_hits: readonly object[];
}

const WAIT_TIMEOUT_MS = 30_000;
const HTTP_FIELDS = /\b(?:client_id|count_only|transactional_id|(?:response_)?delay_ms|expires_in_ms)\b/g;

const toCamelCase = (name: string) => name.replaceAll(/_(.)/g, (_match, letter: string) => letter.toUpperCase());

export async function injectFault(send: Send, options: FaultOptions): Promise<InjectedFault> {
  if (typeof options !== "object" || options === null)
    throw new TypeError(`inject() needs a rule, such as { request: "Produce", delayMs: 100 }; got ${String(options)}`);
  const body = renamed(options, (name) => name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));
  const added = await send<FaultReply>("Vitrine could not add the fault rule", "POST", "/v1/faults", body).catch(
    (error: Error) => {
      // The cluster names the fields as HTTP has them.
      error.message = error.message.replaceAll(HTTP_FIELDS, toCamelCase);
      throw error;
    },
  );
  const { id, description } = added;
  const path = `/v1/faults/${id}`;
  /** The cluster forgets a removed rule, but a test may still read its hits. */
  let removed: FaultReply | undefined;
  const read = async (query = "") =>
    removed ?? send<FaultReply>("Vitrine could not read the rule", "GET", path + query);
  const remove = async () => {
    try {
      removed ??= await send<FaultReply>("Vitrine could not remove the fault rule", "DELETE", path);
    } catch (error) {
      // A reset, or the end of the cluster, has already removed it.
      const { status, code } = error as { status?: number; code?: string };
      if (status !== 404 && code !== "ECONNREFUSED") throw error;
    }
  };
  return {
    id,
    hits: async () => (await read()).hits,
    status: async () => statusOf(await read()),
    async waitForHits(count = options.times ?? 1, { timeoutMs = WAIT_TIMEOUT_MS } = {}) {
      const deadlineMs = performance.now() + timeoutMs;
      for (;;) {
        const leftMs = Math.max(0, Math.ceil(deadlineMs - performance.now()));
        // The server ends a wait after a minute.
        const { state, hits, selected, lastHits, warnings } = statusOf(
          await read(count < 1 ? "" : `?hits=${count}&wait=${Math.min(leftMs, 60_000)}ms`),
        );
        if (hits >= count) return lastHits;
        if (state === "active" && performance.now() < deadlineMs) continue;
        const when = state === "active" ? `after ${timeoutMs} ms` : `and is ${state}`;
        const reasons = selected === 0 ? ["no request matched its selectors", ...warnings] : warnings;
        throw new Error(
          [`Fault rule ${id} (${description}) has ${hits} of ${count} hits ${when}`, ...reasons].join("; "),
        );
      }
    },
    remove,
    [Symbol.asyncDispose]: remove,
  };
}

function statusOf({ state, hits, selected, last_hits, warnings }: FaultReply): FaultStatus {
  const lastHits = last_hits.map((hit) => renamed(hit, toCamelCase) as FaultHit);
  return { state, hits, selected, lastHits, warnings };
}

/** Unknown options are passed on, so that the cluster rejects them and suggests the right name. */
function renamed(fields: object, rename: (name: string) => string): object {
  return objectOf(Object.entries(fields).map(([name, value]: [string, unknown]) => [rename(name), value] as const));
}
