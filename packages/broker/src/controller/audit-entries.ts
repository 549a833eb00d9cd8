/**
 * The controller owns the audit log. A node that acts on records, groups or processes reports the action to it in a
 * request that alters no configs and carries a private tag. A controller that does not know the tag handles the request
 * as usual.
 */
import { principalText, type ActionChange, type ActionType, type Actor } from "@vitrine/core";
import {
  ACTION_TAG,
  ApiKey,
  jsonTag,
  newIncrementalAlterConfigsRequest,
  tagJson,
  type IncrementalAlterConfigsRequest,
} from "@vitrine/protocol/types";
import { hostOf } from "../handlers/group-client.ts";
import { HTTP_CLIENT_ID, type ApiRequest, type RequestContext } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";

export interface ActionNote {
  readonly action: ActionType;
  readonly changes: readonly ActionChange[];
}

const NOTE_TIMEOUT_MS = 10_000;
const SOFTWARE_CHARACTERS_MAX = 200;

export function actionNote(note: ActionNote): IncrementalAlterConfigsRequest {
  return newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(ACTION_TAG, note)] });
}

/** The note that a request of one of our own nodes is; null: it is a request like others. */
export function noteOf(apiKey: number, body: unknown): ActionNote | null {
  if (apiKey !== ApiKey.IncrementalAlterConfigs) return null;
  const request = body as IncrementalAlterConfigsRequest;
  return request.resources.length > 0 ? null : (tagJson(request, ACTION_TAG) as ActionNote | null);
}

/** Who acts by a request; null: a node of ours, by itself. */
export function actorOf({ clientId }: ApiRequest, from: RequestContext): Actor | null {
  if (from.actor !== undefined) return from.actor;
  if (from.listener !== "client") return null;
  const { name = null, version = null } = from.software?.() ?? {};
  const software = [clientId ?? "", name === null ? "" : `(${name} ${version ?? ""})`.replace(" )", ")")];
  return {
    principal: principalText(from.principal),
    via: "kafka",
    address: hostOf(from.remote),
    software: software.filter(Boolean).join(" ").slice(0, SOFTWARE_CHARACTERS_MAX) || null,
  };
}

/** Tells the controller what a client of Kafka's protocol did here. HTTP, whose requests come as a client's too, tells its own acts. */
export function noteAction(
  { channel }: Pick<BrokerParts, "channel">,
  request: ApiRequest,
  from: RequestContext,
  note: ActionNote,
): void {
  const actor = actorOf(request, from);
  if (actor === null || request.clientId === HTTP_CLIENT_ID || note.changes.length === 0) return;
  const asker = { principal: from.principal, actor };
  channel.call(ApiKey.IncrementalAlterConfigs, actionNote(note), NOTE_TIMEOUT_MS, () => {}, asker);
}
