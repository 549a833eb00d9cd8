/**
 * Sends requests to the active controller, whether it runs in this process or on a peer. Also implements the server
 * side of these requests.
 */
import { type Actor, NODE_PRINCIPAL, type NodeId, type Principal } from "@vitrine/core";
import type { Command, CommandSource, CommandType, ScramKeys } from "@vitrine/metadata";
import { errorCode } from "@vitrine/core";
import {
  ApiKey,
  newAllocateProducerIdsResponse,
  newAlterPartitionResponse,
  newBrokerHeartbeatResponse,
  newBrokerRegistrationResponse,
  newIncrementalAlterConfigsResponse,
  newUnregisterBrokerResponse,
} from "@vitrine/protocol/types";
import type { AccessControl } from "../authorization/access-control.ts";
import { serveAuthorized } from "../authorization/authorize.ts";
import { securityDisabled } from "../handlers/controller-errors.ts";
import { versionOf } from "../handlers/request-version.ts";
import { accountCommandIn } from "./account-requests.ts";
import { auditEntryOf } from "./audit-entries.ts";
import type { ActiveController } from "./active-controller.ts";
import { actedBy, onBehalf, ORIGIN_PREFIX } from "../requests/forwarding.ts";
import type { ApiRequest } from "../ports.ts";
import type { Runtime } from "../runtime/runtime.ts";

/** The APIs that the active controller serves, with their command types. */
const COMMANDS: ReadonlyMap<number, CommandType> = new Map<number, CommandType>([
  [ApiKey.CreateTopics, "createTopics"],
  [ApiKey.DeleteTopics, "deleteTopics"],
  [ApiKey.CreatePartitions, "createPartitions"],
  [ApiKey.AlterConfigs, "alterConfigs"],
  [ApiKey.IncrementalAlterConfigs, "incrementalAlterConfigs"],
  [ApiKey.ElectLeaders, "electLeaders"],
  [ApiKey.AlterPartitionReassignments, "alterPartitionReassignments"],
  [ApiKey.ListPartitionReassignments, "listPartitionReassignments"],
  [ApiKey.AlterClientQuotas, "alterClientQuotas"],
  [ApiKey.AlterUserScramCredentials, "alterUserScramCredentials"],
  [ApiKey.CreateAcls, "createAcls"],
  [ApiKey.DeleteAcls, "deleteAcls"],
  [ApiKey.UpdateFeatures, "updateFeatures"],
  [ApiKey.AlterPartition, "alterPartition"],
  [ApiKey.BrokerRegistration, "registerBroker"],
  [ApiKey.BrokerHeartbeat, "brokerHeartbeat"],
  [ApiKey.UnregisterBroker, "unregisterBroker"],
  [ApiKey.AllocateProducerIds, "allocateProducerIds"],
]);
export const CONTROLLER_APIS: ReadonlySet<number> = new Set(COMMANDS.keys());

/** What a command needs besides the request. */
export interface CommandExtras {
  readonly spend?: (partitions: number) => boolean;
}

interface ChannelSecurity {
  readonly access: AccessControl;
  /** null: this node has no hash functions and accepts no new SCRAM credentials. */
  readonly scramKeys: ScramKeys | null;
}

/** The client of a forwarded request. The controller charges that client's quota and responds in its API version. */
export interface Origin {
  readonly clientId: string | null;
  readonly apiVersion: number;
}

/** The caller on whose behalf a node sends a request to the controller. */
export interface Requester {
  readonly principal: Principal;
  /** Absent if this node built the request, for itself or for an HTTP caller. */
  readonly origin?: Origin;
  /** The actor for the audit log; absent for a node's own requests. */
  readonly actor?: Actor | null;
}

/** A client id may fill its whole field, which must also hold the principal and the actor when it is forwarded. */
const FORWARDED_ID_CHARACTERS_MAX = 1_000;

const THIS_NODE: Requester = { principal: NODE_PRINCIPAL };

/** The original client of a forwarded request; undefined for a peer's own request. */
export function originOf(request: ApiRequest): Origin | undefined {
  const { clientId, apiVersion } = request;
  return clientId?.startsWith(ORIGIN_PREFIX)
    ? { clientId: clientId.slice(ORIGIN_PREFIX.length), apiVersion }
    : undefined;
}

export type ChannelFailure = "no-controller" | "refused" | "disconnected" | "timeout" | "not-sent";
export type ChannelResult =
  | { readonly ok: true; readonly body: unknown }
  | { readonly ok: false; readonly reason: ChannelFailure };

export class ControllerChannel {
  readonly #runtime: Runtime;
  readonly #active: ActiveController | null;
  readonly #leaderId: () => NodeId;
  readonly #security: ChannelSecurity;

  constructor(runtime: Runtime, active: ActiveController | null, leaderId: () => NodeId, security: ChannelSecurity) {
    this.#security = security;
    this.#runtime = runtime;
    this.#active = active;
    this.#leaderId = leaderId;
  }

  get isActive(): boolean {
    return this.#active?.isActive ?? false;
  }

  /** Sends a request to the active controller. Calls `onResult` once, in this turn or a later one. */
  call(
    apiKey: number,
    body: unknown,
    timeoutMs: number,
    onResult: (result: ChannelResult) => void,
    requester: Requester = THIS_NODE,
  ): void {
    if (this.isActive) {
      // A controller that resigns may already have appended the change, so "no-controller" (not sent) would be wrong.
      const onReply = (reply: object | null) =>
        onResult(reply === null ? { ok: false, reason: "disconnected" } : { ok: true, body: reply });
      if (!this.executeInternal(apiKey, body, onReply, requester)) this.execute(apiKey, body, onReply, requester);
      return;
    }
    this.forward(apiKey, body, timeoutMs, onResult, requester);
  }

  /** Sends a request to the quorum leader. Fails with "no-controller" if there is none, or if it is this node. */
  forward(
    apiKey: number,
    body: unknown,
    timeoutMs: number,
    onResult: (result: ChannelResult) => void,
    { principal, origin, actor }: Requester,
  ): void {
    const { nodeId } = this.#runtime.config;
    const leaderId = this.#leaderId();
    if (leaderId < 0 || leaderId === nodeId) {
      onResult({ ok: false, reason: "no-controller" });
      return;
    }
    const request = {
      apiKey,
      apiVersion: origin?.apiVersion ?? -1,
      clientId: origin
        ? ORIGIN_PREFIX + (origin.clientId ?? "").slice(0, FORWARDED_ID_CHARACTERS_MAX)
        : `node-${nodeId}`,
      body,
    };
    this.#runtime.network.request(
      leaderId,
      "control",
      onBehalf(actedBy(request, actor), principal, this.#security.access.isEnabled),
      timeoutMs,
      (result) => this.#runtime.enqueue(() => onResult(result)),
    );
  }

  /** Authorizes and executes a request as the active controller (BA2). null: this node is not, or no longer, active. */
  execute(
    apiKey: number,
    body: unknown,
    onReply: (body: object | null) => void,
    requester: Requester,
    extras: CommandExtras = {},
  ): void {
    const active = this.#active;
    const type = COMMANDS.get(apiKey);
    if (!active?.isActive || type === undefined) return onReply(null);
    const { access: control, scramKeys } = this.#security;
    if (!control.isEnabled && (type === "createAcls" || type === "deleteAcls"))
      return onReply(securityDisabled(apiKey, body));
    const execute = (request: unknown, respond: typeof onReply) =>
      active.execute({ type, request, scramKeys, ...extras, ...this.#sourceOf(requester) } as Command, respond);
    const access = control.of(requester.principal, apiKey);
    if (access === null) return execute(body, onReply);
    const { apiVersion = -1 } = requester.origin ?? {};
    // The controller's own image includes uncommitted topics, which the command could otherwise reach unchecked.
    const context = {
      access,
      image: active.image!,
      version: versionOf({ apiKey, apiVersion }),
      listener: "local",
    } as const;
    const respond = (response: object | null | "close") => onReply(response === "close" ? null : response);
    serveAuthorized(this.#runtime, { apiKey, body }, context, respond, execute);
  }

  /** Handles an audit log entry or an account change from one of our own nodes. False for any other request. */
  executeInternal(
    apiKey: number,
    body: unknown,
    onReply: (body: object | null) => void,
    requester: Requester,
  ): boolean {
    const command = accountCommandIn(apiKey, body);
    if (command !== null && this.#active) {
      this.#active.execute<typeof command.type>({ ...command, ...this.#sourceOf(requester) }, (reply) =>
        onReply(
          reply && newIncrementalAlterConfigsResponse({ responses: [{ ...reply, resourceType: 0, resourceName: "" }] }),
        ),
      );
      return true;
    }
    const entry = auditEntryOf(apiKey, body);
    if (entry === null || !this.#active) return false;
    this.#active.execute<"noteAction">({ type: "noteAction", ...entry, ...this.#sourceOf(requester) }, (reply) =>
      onReply(reply && newIncrementalAlterConfigsResponse()),
    );
    return true;
  }

  #sourceOf({ principal, actor }: Requester): CommandSource {
    return actor ? { principal, audit: { by: actor, timeMs: this.#runtime.clock.wallMs() } } : { principal };
  }
}

/** The NOT_CONTROLLER response to a peer's request; null for other APIs, whose error response the caller builds. */
export function notControllerReply(apiKey: number): unknown {
  const error = { errorCode: errorCode("NOT_CONTROLLER") };
  switch (apiKey) {
    case ApiKey.AlterPartition:
      return newAlterPartitionResponse(error);
    case ApiKey.BrokerRegistration:
      return newBrokerRegistrationResponse(error);
    case ApiKey.BrokerHeartbeat:
      return newBrokerHeartbeatResponse(error);
    case ApiKey.UnregisterBroker:
      return newUnregisterBrokerResponse(error);
    case ApiKey.AllocateProducerIds:
      return newAllocateProducerIdsResponse(error);
    default:
      return null;
  }
}
