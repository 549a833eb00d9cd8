/** The caller of a request as the audit log names it, also after another process has forwarded it (HS6). */
import { type Actor, isNode, principalText, readActor } from "@vitrine/core";
import type { FastifyRequest } from "fastify";
import { credentialsIn } from "./credentials.ts";
import { isFromOwnPage } from "./host-and-origin.ts";

const HEADER = "vitrine-actor";
const SOFTWARE_CHARACTERS_MAX = 200;

export function actorOf(request: FastifyRequest): Actor {
  const { principal, headers } = request;
  const forwarded = forwardedActor(request);
  if (forwarded !== null) return isNode(principal) ? forwarded : { ...forwarded, principal: principalText(principal) };
  return {
    principal: principalText(principal),
    via: isFromOwnPage(headers) ? "console" : "http",
    address: addressOf(request),
    software: headers["user-agent"]?.slice(0, SOFTWARE_CHARACTERS_MAX) ?? null,
  };
}

export function addressOf({ socket }: FastifyRequest): string | null {
  return socket?.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, "") ?? null;
}

/** False for a request that has not been authenticated. */
export function isForwarded(request: FastifyRequest): boolean {
  return Boolean(request.identity) && forwardedActor(request) !== null;
}

/** For a request to another process on behalf of the actor. */
export function actorHeaders(actor: Actor | undefined): Readonly<Record<string, string>> {
  return actor === undefined ? {} : { [HEADER]: Buffer.from(JSON.stringify(actor)).toString("base64url") };
}

function forwardedActor({ identity: { method }, headers, socket }: FastifyRequest): Actor | null {
  const text = headers[HEADER];
  if (typeof text !== "string") return null;
  // The start-up token acts as a node too, but its holder is a person.
  const isAsserted = method === "node" && credentialsIn(headers)?.kind === "node";
  const isLocal = socket.remoteAddress !== undefined && socket.remoteAddress === socket.localAddress;
  if (!isAsserted && !(method === "none" && isLocal)) return null;
  try {
    return readActor(JSON.parse(Buffer.from(text, "base64url").toString()));
  } catch {
    return null;
  }
}
