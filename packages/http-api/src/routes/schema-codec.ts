/** POST /topics/{topic}/decode and /encode: edit a key or value by its schema. Neither reads nor writes the topic. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { DecodeBody, DecodeReply, EncodeBody, EncodeReply, rejectRequest, throwProblem } from "@vitrine/api";
import type { CellRow } from "@vitrine/formats/csv";
import { bodyMemory, jsonExpansion, PAGES } from "@vitrine/http-server";
import { onTopic } from "../access/permissions.ts";
import { encodingProblem, registryOf, writerOf } from "../schemas/write-with-schema.ts";
import { replies, TopicParams } from "./schemas.ts";

const PROBLEMS = [400, 404, 413, 415, 422, 501, 503];

export const schemaCodecRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const bodyLimit = context.limits.bufferedBodyBytes;
  app.post("/topics/:topic/decode", {
    schema: {
      tags: ["records"],
      operationId: "decodeWithSchema",
      summary: "Decode keys or values into JSON text that can be edited and encoded again",
      params: TopicParams,
      body: DecodeBody,
      response: replies({ 200: DecodeReply }, PROBLEMS),
    },
    config: { permission: onTopic("READ"), allowedWhenReadOnly: true, openTo: PAGES, audit: "none" },
    bodyLimit,
    async handler(request): Promise<DecodeReply> {
      const { items, part = "value", schema_headers: given = [] } = request.body;
      const values = items.map((base64) => Buffer.from(base64, "base64"));
      const headers = given.map((base64) => (base64 === null ? null : Buffer.from(base64, "base64")));
      const registry = await registryOf(request.context.schemas);
      return { items: await registry.decodeForEdit(request.params.topic, values, { part, headers }) };
    },
  });
  app.post("/topics/:topic/encode", {
    schema: {
      tags: ["records"],
      operationId: "encodeWithSchema",
      summary: "Encode JSON text with a schema, for key_b64 or value_b64 of an envelope",
      params: TopicParams,
      body: EncodeBody,
      response: replies({ 200: EncodeReply }, PROBLEMS),
    },
    config: { permission: onTopic("DESCRIBE"), allowedWhenReadOnly: true, openTo: PAGES, audit: "none" },
    bodyLimit,
    async handler(request): Promise<EncodeReply> {
      const { items, part = "value" } = request.body;
      const invalid = items.findIndex((item) => item.cell_types !== undefined && !isCells(item.text));
      if (invalid !== -1)
        rejectRequest(
          "invalid-csv",
          `item ${invalid} has cell_types, so its text must be a JSON string, or an object or array of strings`,
          { status: 422 },
        );
      const results: EncodeReply["items"] = [];
      // Cells are encoded with the writer's message, and other items with their own.
      const groups = Map.groupBy(items.entries(), ([, item]) =>
        JSON.stringify([item.schema, item.cell_types && [item.cell_types, item.message]]),
      );
      for (const group of groups.values()) {
        const [, { schema, cell_types: cellTypes, message: cellMessage = null }] = group[0]!;
        const writer = await writerOf(request.context.schemas, request.params.topic, schema, `schema ${schema}`, {
          part,
          message: cellTypes ? cellMessage : null,
        });
        const encoded = cellTypes
          ? await writer.encodeCells(
              group.map(([, { text }]) => cellsOf(text)),
              cellTypes === "infer",
            )
          : await writer.encodeEdited(group.map(([, { text, message = null }]) => ({ text, message })));
        for (const [at, one] of encoded.entries()) {
          if ("fault" in one && one.unfinished === "busy") throwProblem(encodingProblem(one));
          const [index, { in_header: isInHeader }] = group[at]!;
          if ("fault" in one) results[index] = { fault: one.fault };
          else if (isInHeader !== true) results[index] = { base64: one.bytes.toBase64() };
          else {
            const { bytes, header } = writer.withHeader(one.bytes);
            results[index] = { base64: bytes.toBase64(), schema_header: header.toBase64() };
          }
        }
      }
      return { items: results };
    },
  });
};

function cellsOf(text: string): CellRow | string {
  const cells = JSON.parse(text) as string | readonly string[] | Readonly<Record<string, string>>;
  if (typeof cells === "string") return cells;
  return { names: Array.isArray(cells) ? null : Object.keys(cells), cells: Object.values(cells) };
}

function isCells(text: string): boolean {
  // The text was only a string in the body. Its objects are garbage at once, so it just has to fit.
  bodyMemory.measureOrReject(jsonExpansion(Buffer.from(text)));
  try {
    const cells: unknown = JSON.parse(text);
    return (typeof cells === "object" && cells !== null ? Object.values(cells) : [cells]).every(
      (cell) => typeof cell === "string",
    );
  } catch {
    return false;
  }
}
