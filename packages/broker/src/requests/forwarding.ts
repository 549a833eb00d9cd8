/**
 * Forwards a request to another node on behalf of a principal. The principal is encoded in the client id, which every
 * version of every request has. Kafka wraps such requests in an Envelope. Vitrine's peers trust each other, and this
 * avoids another copy of a large write.
 */
import { ANONYMOUS, type Actor, type Principal, principalText, readPrincipal } from "@vitrine/core";
import type { ApiRequest, RequestContext } from "../ports.ts";

/** `for:10:User:alice` and then the client's own id. */
const BEGINNING = /^for:(\d+):/;
/** Behind that, where a request is somebody's act: `by:94:{"principal":...}`. */
const ACTOR = /^by:(\d+):/;

/** Prepares a request to be sent to a peer on behalf of `principal`. An anonymous request is unchanged. */
export function onBehalf(request: ApiRequest, principal: Principal): ApiRequest {
  const text = principalText(principal);
  if (text === principalText(ANONYMOUS)) return request;
  return { ...request, clientId: `for:${text.length}:${text}${request.clientId ?? ""}` };
}

/** A request as it is sent to a peer for whoever acts by it. */
export function actedBy(request: ApiRequest, actor: Actor | null | undefined): ApiRequest {
  if (!actor) return request;
  const text = JSON.stringify(actor);
  return { ...request, clientId: `by:${text.length}:${text}${request.clientId ?? ""}` };
}

/** The request as its author sent it, and who that is. Only a peer is believed (B79). */
export function received(request: ApiRequest, from: RequestContext): readonly [ApiRequest, RequestContext] {
  const { clientId } = request;
  if (from.listener !== "peer" || clientId === null) return [request, from];
  const author = taken(clientId, BEGINNING);
  const acting = taken(author?.rest ?? clientId, ACTOR);
  if (author === null && acting === null) return [request, from];
  const principal = author === null ? from.principal : (readPrincipal(author.text) ?? ANONYMOUS);
  return [
    { ...request, clientId: (acting ?? author)!.rest },
    { ...from, principal, ...(acting && { actor: JSON.parse(acting.text) as Actor }) },
  ];
}

/** A text with its length in front, and what follows it. */
function taken(from: string, beginning: RegExp): { readonly text: string; readonly rest: string } | null {
  const found = beginning.exec(from);
  if (found === null) return null;
  const start = found[0].length;
  const end = start + Number(found[1]);
  return { text: from.slice(start, end), rest: from.slice(end) };
}
