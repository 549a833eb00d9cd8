/** Shared parts of route schemas: path parameters, request types and responses. */
import { ProblemSchema } from "@vitrine/api";
import Type from "typebox";
import type { TSchema } from "typebox";
import { querySchema } from "../http/query.ts";

export const TopicParams = Type.Object({ topic: Type.String({ description: "topic name" }) });
export const PartitionParams = Type.Object({
  ...TopicParams.properties,
  partition: Type.Integer({ minimum: 0, maximum: 2_147_483_647 }),
});
export const DryRunQuery = querySchema({
  dry_run: Type.Boolean({ description: "report the effect without applying it" }),
});

export const NO_CONTENT_SCHEMA = Type.Object({}, { additionalProperties: true });
export const BYTES = Type.String({ format: "binary" });

export const STATUS_TEXT: Record<number, string> = {
  200: "OK",
  201: "Created",
  202: "Accepted without waiting for the result",
  204: "No content",
  304: "Not modified",
  400: "Malformed request",
  401: "Credentials or the start-up token required",
  403: "Forbidden",
  404: "Not found",
  405: "Method not allowed",
  406: "Not acceptable",
  409: "Conflict",
  410: "Gone: before the log start offset, or no longer in the queue",
  412: "Precondition failed: If-Match does not match the current state",
  413: "Too large",
  415: "Unsupported media type",
  416: "Beyond the end of the log",
  422: "Invalid request",
  429: "Quota exceeded, or too many failed logins",
  501: "Not supported by this server",
  502: "The process that the request was forwarded to did not respond",
  503: "Temporarily unavailable",
  504: "Timed out",
  507: "Disk full",
};

/** A response with a media type other than JSON, or with several media types. */
export class ByMediaType {
  readonly types: Readonly<Record<string, TSchema>>;

  constructor(types: Readonly<Record<string, TSchema>>) {
    this.types = types;
  }
}

const PROBLEM = { "application/problem+json": { schema: ProblemSchema } };

/** The response section of a route schema: bodies by status, and the problems other than those of the guard. */
export function replies(
  good: Readonly<Record<number, TSchema | ByMediaType>>,
  problems: readonly number[],
): Record<string, unknown> {
  const section = new Map<string, unknown>();
  for (const [status, schema] of Object.entries(good)) {
    const description = STATUS_TEXT[Number(status)] ?? "";
    const types = schema instanceof ByMediaType ? schema.types : { "application/json": schema };
    const isEmpty = status === "204" || status === "304";
    section.set(status, isEmpty ? { description, type: "null" } : { description, ...bodies(types) });
  }
  for (const status of problems)
    section.set(String(status), { description: STATUS_TEXT[status] ?? "Problem", content: PROBLEM });
  return Object.fromEntries(section);
}

/** The body of a route that reads the stream itself, by media type. These schemas only describe it. */
export function bodies(types: Readonly<Record<string, object>>): Record<string, unknown> {
  return { content: Object.fromEntries(Object.entries(types).map(([type, schema]) => [type, { schema }])) };
}

/** The fields of a route schema for a JSON body that may be omitted. */
export function optionalBody<Body extends TSchema>(body: Body) {
  return { body, "x-optional-body": true } as const;
}
