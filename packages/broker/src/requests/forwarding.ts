/**
 * Forwards a request to another node on behalf of a principal. The principal is encoded in the client id, which every
 * version of every request has. Kafka wraps such requests in an Envelope. Vitrine's peers trust each other, and this
 * avoids another copy of a large write.
 *
 * The client id is a series of optional fields, each with its length: `for:10:User:alice`, `with:` (host, token
 * scope and SSO claims; present for a user if the sender has an authorizer), `by:` (the actor). The sender's own id
 * follows. A client's id always comes after `client:`, so that it is never read as a field (BA11).
 */
import {
  HTTP_CLIENT_ID,
  ANONYMOUS,
  type Actor,
  isNode,
  type Principal,
  principalText,
  readPrincipal,
} from "@vitrine/core";
import { type ApiRequest, type RequestContext } from "../ports.ts";

const PRINCIPAL = /^for:(\d+):/;
const LIMITS = /^with:(\d+):/;
const ACTOR = /^by:(\d+):/;

/** The prefix of the client id in a forwarded request. A node's own client id has the form `node-1`. */
export const ORIGIN_PREFIX = "client:";

/**
 * Prepares a request to be sent to a peer on behalf of `principal`. Without an authorizer, only a user's name is sent,
 * and an anonymous request is unchanged.
 */
export function onBehalf(request: ApiRequest, principal: Principal, hasAuthorizer = false): ApiRequest {
  const text = principalText(principal);
  if (!hasAuthorizer && (isNode(principal) || text === principalText(ANONYMOUS))) return request;
  const { host, scope, sso } = principal;
  const hasLimits = hasAuthorizer && (!isNode(principal) || scope !== undefined);
  const limits = hasLimits ? field("with", JSON.stringify({ host, scope, sso })) : "";
  return { ...request, clientId: `${field("for", text)}${limits}${request.clientId ?? ""}` };
}

/** Adds the actor for the audit log. Call it before `onBehalf`. */
export function actedBy(request: ApiRequest, actor: Actor | null | undefined): ApiRequest {
  if (!actor) return request;
  return { ...request, clientId: `${field("by", JSON.stringify(actor))}${request.clientId ?? ""}` };
}

/** The original request and its requester. Only a peer is trusted to name them (B79). */
export function unwrapForwarded(request: ApiRequest, from: RequestContext): readonly [ApiRequest, RequestContext] {
  const { clientId } = request;
  if (from.listener !== "peer" || clientId === null) return [request, from];
  const author = readField(clientId, PRINCIPAL);
  const limits = author && readField(author.rest, LIMITS);
  const acting = readField((limits ?? author)?.rest ?? clientId, ACTOR);
  const rest = (acting ?? limits ?? author)?.rest ?? clientId;
  // A node without an authorizer does not name an anonymous caller, who must not get the node's permissions.
  const isForCaller = author !== null || acting !== null || rest === HTTP_CLIENT_ID || rest.startsWith(ORIGIN_PREFIX);
  if (!isForCaller) return [request, from];
  const named = (author && readPrincipal(author.text)) ?? ANONYMOUS;
  const principal = limits ? { ...(JSON.parse(limits.text) as Partial<Principal>), ...named } : named;
  return [
    rest === clientId ? request : { ...request, clientId: rest },
    {
      ...from,
      principal,
      needsAuthorization: limits !== null,
      ...(acting && { actor: JSON.parse(acting.text) as Actor }),
    },
  ];
}

/** Any client can use the HTTP API's client id. With an authorizer, HTTP requests never come from a client listener. */
export function isFromHttp(
  access: { readonly isEnabled: boolean },
  { clientId }: ApiRequest,
  from: RequestContext,
): boolean {
  return clientId === HTTP_CLIENT_ID && (from.listener !== "client" || !access.isEnabled);
}

function field(name: string, text: string): string {
  return `${name}:${text.length}:${text}`;
}

/** The field at the start of `from`, and what follows it. */
function readField(from: string, beginning: RegExp): { readonly text: string; readonly rest: string } | null {
  const found = beginning.exec(from);
  if (found === null) return null;
  const start = found[0].length;
  const end = start + Number(found[1]);
  return { text: from.slice(start, end), rest: from.slice(end) };
}
