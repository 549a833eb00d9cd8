/** The drafts of JSON Schema and their meta-schemas, which are taken as data from Ajv's packages. */
import draft04 from "ajv-draft-04/dist/refs/json-schema-draft-04.json" with { type: "json" };
import applicator2019 from "ajv/dist/refs/json-schema-2019-09/meta/applicator.json" with { type: "json" };
import content2019 from "ajv/dist/refs/json-schema-2019-09/meta/content.json" with { type: "json" };
import core2019 from "ajv/dist/refs/json-schema-2019-09/meta/core.json" with { type: "json" };
import format2019 from "ajv/dist/refs/json-schema-2019-09/meta/format.json" with { type: "json" };
import metaData2019 from "ajv/dist/refs/json-schema-2019-09/meta/meta-data.json" with { type: "json" };
import validation2019 from "ajv/dist/refs/json-schema-2019-09/meta/validation.json" with { type: "json" };
import draft2019 from "ajv/dist/refs/json-schema-2019-09/schema.json" with { type: "json" };
import applicator2020 from "ajv/dist/refs/json-schema-2020-12/meta/applicator.json" with { type: "json" };
import content2020 from "ajv/dist/refs/json-schema-2020-12/meta/content.json" with { type: "json" };
import core2020 from "ajv/dist/refs/json-schema-2020-12/meta/core.json" with { type: "json" };
import format2020 from "ajv/dist/refs/json-schema-2020-12/meta/format-annotation.json" with { type: "json" };
import metaData2020 from "ajv/dist/refs/json-schema-2020-12/meta/meta-data.json" with { type: "json" };
import unevaluated2020 from "ajv/dist/refs/json-schema-2020-12/meta/unevaluated.json" with { type: "json" };
import validation2020 from "ajv/dist/refs/json-schema-2020-12/meta/validation.json" with { type: "json" };
import draft2020 from "ajv/dist/refs/json-schema-2020-12/schema.json" with { type: "json" };
import draft06 from "ajv/dist/refs/json-schema-draft-06.json" with { type: "json" };
import draft07 from "ajv/dist/refs/json-schema-draft-07.json" with { type: "json" };
import { type JsonSchema, textOf } from "../documents.ts";

export type Draft = 4 | 6 | 7 | 2019 | 2020;

/** `part` occurs in every spelling of the draft's `$schema`. */
const DRAFTS = [
  { draft: 4, part: "draft-04", meta: draft04 },
  { draft: 6, part: "draft-06", meta: draft06 },
  { draft: 7, part: "draft-07", meta: draft07 },
  { draft: 2019, part: "2019-09", meta: draft2019 },
  { draft: 2020, part: "2020-12", meta: draft2020 },
] as const;

const META_SCHEMAS: readonly JsonSchema[] = [
  ...DRAFTS.map(({ meta }) => meta),
  applicator2019,
  content2019,
  core2019,
  format2019,
  metaData2019,
  validation2019,
  applicator2020,
  content2020,
  core2020,
  format2020,
  metaData2020,
  unevaluated2020,
  validation2020,
];

/** `inherited` applies if the schema names no known draft. */
export function draftOf(schema: JsonSchema, inherited: Draft = 7): Draft {
  const uri = textOf(schema, "$schema");
  return DRAFTS.find(({ part }) => uri.includes(part))?.draft ?? inherited;
}

export function metaSchemaOf(draft: Draft): JsonSchema {
  return DRAFTS.find((known) => known.draft === draft)!.meta;
}

/** By its URI, with either scheme. */
export function metaSchemaAt(uri: string): JsonSchema | undefined {
  const bare = (text: string) => text.replaceAll(/^https?:|#$/g, "");
  return META_SCHEMAS.find((meta) => bare(textOf(meta, "$id") || textOf(meta, "id")) === bare(uri));
}
