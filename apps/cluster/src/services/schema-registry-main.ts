/**
 * Entry point of the Schema Registry service process, which serves Confluent's REST API. The parent process specifies
 * the cluster.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { VERSION } from "@vitrine/core";
import { openKafkaEngine } from "@vitrine/engine-kafka";
import { answerRegistry, SchemaRegistry } from "@vitrine/schema-registry";
import { readProperties } from "../attached-specs.ts";
import { bodyText } from "./body-text.ts";
import { readTarget } from "./request-target.ts";
import { runService } from "./run-service.ts";

const BODY_BYTES_MAX = 8 * 1024 * 1024;
/** Older clients refuse an answer that is application/json alone. */
const CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";

runService(async ({ bootstrap, commandConfig, readOnly = false }) => {
  const properties = readProperties(commandConfig ?? undefined);
  if (!properties.ok) throw new Error(properties.sentence);
  const engine = await openKafkaEngine({
    bootstrap,
    ...properties.value,
    readOnly,
    software: { name: "vitrine-schema-registry", version: VERSION },
    logger: (level, message) => {
      if (level === "warn" || level === "error") process.stderr.write(`${message}\n`);
    },
  });
  const registry = new SchemaRegistry(engine);
  const answer = async (request: IncomingMessage, reply: ServerResponse) => {
    const body = await bodyText(request, BODY_BYTES_MAX);
    const { pathname, searchParams } = readTarget(request.url);
    const {
      status,
      body: said,
      isText,
    } = await (body === null
      ? {
          status: 413,
          body: { error_code: 42209, message: `the body is larger than ${BODY_BYTES_MAX} bytes` } as unknown,
        }
      : answerRegistry(registry, engine.clusterId, {
          method: request.method ?? "GET",
          path: pathname,
          query: searchParams,
          body,
          isReadOnly: readOnly,
          acceptsUnknownProperties: request.headers["confluent-accept-unknown-properties"] === "true",
        }));
    const text = isText ? String(said) : JSON.stringify(said);
    reply.writeHead(status, {
      "content-type": isText ? "text/plain; charset=utf-8" : CONTENT_TYPE,
      "content-length": Buffer.byteLength(text),
    });
    reply.end(request.method === "HEAD" ? undefined : text);
  };
  return {
    answer: (request, reply) => void answer(request, reply).catch(() => reply.destroy()),
    close: () => engine.close(),
  };
});
