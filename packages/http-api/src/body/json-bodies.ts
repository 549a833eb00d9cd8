/**
 * Parses and validates the body of each route whose `schema.body` is a TypeBox schema. Unlike Fastify's defaults, this
 * accepts the content types that clients send by mistake, decompresses, limits memory, and never coerces or removes a
 * field. A route's `bodyLimit` applies after decompression.
 *
 * A route whose `schema.body` lists media types takes records or statements, which must be kept byte for byte. It gets
 * the stream, and reads it itself.
 */
import { ProblemError, rejectRequest } from "@vitrine/api";
import { chargeRequest, jsonExpansion, releaseCharge } from "@vitrine/http-server";
import type {
  FastifyInstance,
  FastifyRequest,
  FastifySchemaCompiler,
  onSendHookHandler,
  preValidationHookHandler,
} from "fastify";
import type { TSchema } from "typebox";
import { Compile, type Validator } from "typebox/compile";
import { bodyProblem } from "../errors/body-problem.ts";
import { violationsOf } from "../errors/schema-violations.ts";
import { parameterValidator } from "../http/query.ts";
import { mediaType } from "./media-type.ts";
import { readBody } from "./read-body.ts";
import { JSON_TYPES, parseJson } from "./read-json.ts";
import { toUtf8 } from "./text-encoding.ts";

declare module "fastify" {
  interface FastifySchema {
    /** An empty body stands for `{}`. */
    readonly "x-optional-body"?: true;
  }

  interface FastifyContextConfig {
    /** Replaces `HttpLimits.bufferedBodyIdleMs` for a JSON body. */
    readonly bodyIdleMs?: number;
    /** Set by `acceptJsonBodies`. */
    hasJsonBody?: true;
  }
}

/** Call it before adding routes. Only JSON routes get hooks, so a write of records does not pay for them. */
export function acceptJsonBodies(app: FastifyInstance): void {
  app.addContentTypeParser("*", (request, payload, done) => {
    if (!request.routeOptions.config.hasJsonBody) return done(null, payload);
    readJson(request).then((body) => done(null, body), done);
  });
  app.setValidatorCompiler((part) =>
    part.httpPart === "body" && part.contentType === undefined ? bodyValidator(part.schema) : parameterValidator(part),
  );
  app.addHook("onRoute", (route) => {
    const { body } = route.schema ?? {};
    if (body === undefined || Object.hasOwn(body as object, "content")) return;
    (route.config ??= {}).hasJsonBody = true;
    route.preValidation = [supplyEmptyBody, route.preValidation ?? []].flat();
    route.onSend = [releaseBody, route.onSend ?? []].flat();
  });
}

/** Fastify calls no parser for a request that has neither a body nor a content type. */
const supplyEmptyBody: preValidationHookHandler = (request, _reply, done) => {
  if (request.body === undefined) request.body = emptyBody(request);
  done();
};

/** The end of a handler releases a body's memory, but validation or a hook may respond before it has started. */
const releaseBody: onSendHookHandler = (request, _reply, payload, done) => {
  releaseCharge(request.raw);
  done(null, payload);
};

/** Fails with 415 for the content type, 413 for the size, and 400 for a syntax error. */
async function readJson(request: FastifyRequest): Promise<unknown> {
  const { raw, routeOptions, server } = request;
  const type = mediaType(raw.headers["content-type"]);
  if (!JSON_TYPES.has(type.name))
    rejectRequest("unsupported-media-type", `this endpoint accepts application/json, not ${JSON.stringify(type.name)}`);
  const idleMs = routeOptions.config.bodyIdleMs ?? server.context.limits.bufferedBodyIdleMs;
  const bytes = await readBody(raw, { bytesMax: routeOptions.bodyLimit, idleMs });
  if (bytes.length === 0) return emptyBody(request);
  const text = toUtf8(bytes, type.charset);
  await chargeRequest(raw, jsonExpansion(text));
  return parseJson(text);
}

function emptyBody({ routeOptions }: FastifyRequest): unknown {
  return routeOptions.schema?.["x-optional-body"] ? {} : parseJson(new Uint8Array());
}

/** Compiles the schema at its first use. A violation gets 422. */
function bodyValidator(schema: TSchema): ReturnType<FastifySchemaCompiler<TSchema>> {
  let validator: Validator | undefined;
  return (value: unknown) => {
    validator ??= Compile(schema);
    return validator.Check(value) || { error: new ProblemError(bodyProblem(schema, violationsOf(validator, value))) };
  };
}
