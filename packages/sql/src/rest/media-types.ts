/** Content negotiation. */
import { acceptedType } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import { SqlError } from "../language/errors.ts";
import { sendJson } from "./errors.ts";
import { KSQL_JSON } from "./ksql-encodings.ts";

/** The first of `offered` is the default. */
export function negotiate<Type extends string>({ headers }: FastifyRequest, offered: readonly Type[]): Type {
  const type = acceptedType(headers.accept || undefined, offered);
  if (type !== undefined) return type;
  const accepted = JSON.stringify(headers.accept?.slice(0, 200));
  const reason = `this endpoint returns ${offered.join(", ")}, but the request accepts only ${accepted}`;
  throw new SqlError(reason, undefined, "notAcceptable");
}

/** Both JSON types have the same content, so no Accept header is rejected. */
export function sendKsqlJson(reply: FastifyReply, body: unknown): FastifyReply {
  return sendJson(reply, body, acceptedType(reply.request.headers.accept, [KSQL_JSON, "application/json"]));
}
