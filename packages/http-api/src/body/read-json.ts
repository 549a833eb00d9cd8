/**
 * Reads the JSON bodies of admin routes. Accepts content types that are commonly sent by mistake, validates against the
 * schema, and never strips or coerces fields.
 */
import type { IncomingMessage } from "node:http";
import { httpProblem, rejectRequest, throwProblem } from "@vitrine/api";
import type { FieldError } from "@vitrine/api";
import type { Static, TSchema } from "typebox";
import type { Validator } from "typebox/compile";
import { closest } from "@vitrine/core";
import { chargeRequest, jsonExpansion } from "@vitrine/http-server";
import { nameChoices, type SchemaViolation, violationsOf } from "../errors/schema-violations.ts";
import { JsonSyntaxError, lineAndColumn, scanText } from "./json-scanner.ts";
import { mediaType } from "./media-type.ts";
import { firstNotUtf8 } from "./not-utf8.ts";
import { readBody } from "./read-body.ts";
import { ENCODING_HINT, toUtf8 } from "./text-encoding.ts";

const ADMIN_BODY_BYTES_MAX = 1024 * 1024;
/** Content types that are parsed as JSON, including the defaults of common clients. */
export const JSON_TYPES: ReadonlySet<string> = new Set([
  "",
  "application/json",
  "application/x-www-form-urlencoded",
  "application/merge-patch+json",
  "text/json",
  // The default of fetch() for a string body.
  "text/plain",
]);
/** The first errors show what to fix, and a body can have millions. */
export const FIELD_ERRORS_MAX = 20;
const compiled = new WeakMap<object, Validator>();

/**
 * Reads and validates the body, or returns `empty` if there is none. Fails with 415 for the content type, 400 for
 * syntax errors and 422 for schema violations.
 */
export async function readJson<Schema extends TSchema>(
  request: IncomingMessage,
  schema: Schema,
  options: { idleMs: number; bytesMax?: number; empty?: Static<Schema> },
): Promise<Static<Schema>> {
  const type = mediaType(request.headers["content-type"]);
  if (!JSON_TYPES.has(type.name))
    rejectRequest({
      status: 415,
      slug: "unsupported-media-type",
      title: "Unsupported media type",
      detail: `this endpoint accepts application/json, not ${JSON.stringify(type.name)}`,
    });
  const bytes = await readBody(request, { bytesMax: options.bytesMax ?? ADMIN_BODY_BYTES_MAX, idleMs: options.idleMs });
  if (bytes.length === 0 && options.empty !== undefined) return options.empty;
  const text = toUtf8(bytes, type.charset);
  await chargeRequest(request, jsonExpansion(text));
  const value = parseJson(text);
  let check = compiled.get(schema);
  if (check === undefined) {
    const { Compile } = await import("typebox/compile");
    check = Compile(schema) as Validator;
    compiled.set(schema, check);
  }
  if (!check.Check(value)) throwProblem(schemaProblem(schema, violationsOf(check, value)));
  return value as Static<Schema>;
}

/** Reads a body of any type, for a route that only checks whether it asks for something. */
export async function readStrayText(request: IncomingMessage, idleMs: number): Promise<string> {
  const bytes = await readBody(request, { bytesMax: ADMIN_BODY_BYTES_MAX, idleMs });
  return new TextDecoder().decode(toUtf8(bytes, null));
}

/** JSON.parse with error positions. `__proto__` becomes an ordinary property, because it is a valid topic name. */
export function parseJson(bytes: Uint8Array): unknown {
  try {
    scanText(bytes);
  } catch (error) {
    if (error instanceof JsonSyntaxError) throwProblem(syntaxProblem(bytes, error));
    throw error;
  }
  return JSON.parse(new TextDecoder().decode(bytes)) as unknown;
}

/** A 400 problem with the byte, line and column. `firstLine` is where the bytes start in their body. */
export function syntaxProblem(bytes: Uint8Array, error: JsonSyntaxError, firstLine = 1) {
  // A wrong encoding can cause a misleading syntax error, so it is reported first.
  const notUtf8 = firstNotUtf8(bytes);
  const at = notUtf8 === -1 ? error.at : notUtf8;
  const message = notUtf8 === -1 ? error.message : "the text is not UTF-8";
  const hint = notUtf8 === -1 ? (formHint(bytes) ?? error.hint) : ENCODING_HINT;
  const { line, column } = lineAndColumn(bytes, at);
  const position = { line: firstLine + line - 1, column };
  return httpProblem({
    status: 400,
    slug: "invalid-json",
    title: "Invalid JSON",
    detail: `${message} (byte ${at}, line ${position.line}, column ${position.column})`,
    hint,
    extra: { byte: at, ...position },
  });
}

/** For `curl -d name=value`. */
function formHint(bytes: Uint8Array): string | undefined {
  const name = /^([\w.]+)=/.exec(new TextDecoder().decode(bytes.subarray(0, 100)))?.[1];
  return name === undefined ? undefined : `send JSON, not form fields: {"${name}":...}`;
}

function schemaProblem(schema: object, violations: readonly SchemaViolation[]) {
  const errors: FieldError[] = [];
  for (const violation of nameChoices(violations.slice(0, FIELD_ERRORS_MAX))) {
    const extra = (violation.params as { additionalProperties?: readonly string[] }).additionalProperties;
    const forbidden = extra?.find((name) => name === "__proto__" || name === "constructor");
    if (forbidden !== undefined) return forbiddenMember(forbidden);
    if (violation.keyword === "additionalProperties" && extra !== undefined)
      for (const name of extra.slice(0, FIELD_ERRORS_MAX))
        errors.push({
          pointer: `${violation.instancePath}/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`,
          detail: "is not a known field",
          hint: memberHint(name, fieldsAt(schema, violation.schemaPath)),
        });
    // Only `byPartition` restricts keys.
    else if (violation.schemaPath.endsWith("/propertyNames"))
      errors.push({
        pointer: violation.instancePath,
        detail: "is not a partition number",
        hint: 'use keys such as "0"',
      });
    else if (violation.keyword !== "boolean" && violation.keyword !== "propertyNames")
      errors.push({ pointer: violation.instancePath, detail: violation.message });
  }
  const first: FieldError = errors[0] ?? { pointer: "", detail: "does not match the schema" };
  return httpProblem({
    status: 422,
    slug: "invalid-body",
    title: "Invalid body",
    detail: `${first.pointer === "" ? "the body" : first.pointer} ${first.detail}`,
    hint: first.hint,
    errors,
  });
}

/** In an object with fixed fields, these names can only be an attempt at prototype pollution. */
function forbiddenMember(name: string) {
  return httpProblem({
    status: 400,
    slug: "forbidden-member",
    title: "Forbidden field",
    detail: `the field ${JSON.stringify(name)} is not allowed`,
  });
}

/** The fields of the object at a path such as `#/properties/acls/items`. */
function fieldsAt(root: object, schemaPath: string): string[] {
  const steps = schemaPath.split("/").slice(1);
  const schema = steps.reduce<unknown>((parent, step) => Reflect.get(parent ?? {}, step), root);
  return Object.keys((schema as { properties?: object } | undefined)?.properties ?? {});
}

function memberHint(name: string, names: readonly string[]): string {
  const near = closest(name, names);
  return near === undefined ? `valid fields are ${names.join(", ")}` : `did you mean ${near}?`;
}
