/**
 * Strictly parses query and path parameters into typed values. Unknown names are rejected with a hint, and values of
 * the wrong type are rejected, never coerced. The TypeBox route schemas are the only definition, so OpenAPI matches the
 * validation.
 */
import type { FastifySchemaCompiler } from "fastify";
import { httpProblem, kafkaProblem, ProblemError, strictObject, throwProblem } from "@vitrine/api";
import type { FieldError } from "@vitrine/api";
import { closest, type ErrorName, ownValue } from "@vitrine/core";
import Type, { type TOptional, type TProperties } from "typebox";
import { NOT_UTF8 } from "./query-string.ts";

type OptionalProperties<Properties extends TProperties> = { [Name in keyof Properties]: TOptional<Properties[Name]> };

/** The schema of a query string. Every parameter is optional, and unknown parameters are rejected. */
export function querySchema<Properties extends TProperties>(parameters: Properties) {
  const optional = Object.entries(parameters).map(([name, schema]) => [name, Type.Optional(schema)]);
  return strictObject(Object.fromEntries(optional) as OptionalProperties<Properties>);
}

interface FieldSchema {
  readonly type?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly pattern?: string;
  readonly enum?: readonly string[];
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly errorMessage?: string;
  /** The Kafka error for a value outside the enum. */
  readonly "x-kafka-error"?: ErrorName;
}

interface ObjectSchema {
  readonly properties?: Readonly<Record<string, FieldSchema>>;
  readonly required?: readonly string[];
  /** If true, unknown parameters are ignored, as for pages that store state in their URL. */
  readonly additionalProperties?: unknown;
}

export type ParameterLocation = "querystring" | "params" | "headers";

/** A name from a route's schema. Unlike a name that a caller chose, it is safe as the key of a plain object. */
type DeclaredName = string & { readonly isDeclared: true };

type Parsed =
  | { readonly value: string | number | boolean }
  | { readonly message: string; readonly kafka?: ErrorName | undefined };

/** Compiles a schema of parameters into the function that Fastify calls per request. */
export function parameterParser(
  schema: unknown,
  location: ParameterLocation,
): (data: unknown) => { value: unknown } | { error: Error } {
  const object = schema as ObjectSchema;
  const fields = new Map(
    Object.entries(object.properties ?? {}).map(([name, field]) => [
      name,
      { name: name as DeclaredName, field, pattern: field.pattern === undefined ? null : new RegExp(field.pattern) },
    ]),
  );
  const required = object.required ?? [];
  const open = object.additionalProperties === true;
  const pointerTo = (name: string) => (location === "querystring" ? `?${name}` : name);
  return (data) => {
    const given = data as Record<string, string | string[] | undefined>;
    const values: Record<DeclaredName, string | number | boolean> = {};
    const errors: FieldError[] = [];
    let kafka: ErrorName | undefined;
    for (const name of Object.keys(given)) {
      const known = fields.get(name);
      if (known === undefined) {
        if (!open) errors.push(unknownParameter(name, pointerTo(name), fields.keys()));
        continue;
      }
      const text = given[known.name];
      const parsed: Parsed =
        typeof text === "string" ? parse(text, known.field, known.pattern) : { message: "is specified more than once" };
      if ("message" in parsed) {
        errors.push({ pointer: pointerTo(name), detail: parsed.message });
        kafka ??= parsed.kafka;
      } else values[known.name] = parsed.value;
    }
    for (const name of required)
      if (ownValue(given, name) === undefined) errors.push({ pointer: pointerTo(name), detail: "is required" });
    return errors.length === 0 ? { value: values } : { error: new ProblemError(parameterProblem(errors, kafka)) };
  };
}

export function unknownParameter(name: string, pointer: string, names: Iterable<string>): FieldError {
  const list = [...names];
  const near = closest(name, list);
  const all = list.length === 0 ? "this endpoint accepts no parameters" : `this endpoint accepts ${list.join(", ")}`;
  return {
    pointer,
    detail: "is not a known parameter",
    hint: near === undefined ? all : `did you mean ${near}?`,
  };
}

/**
 * A 422 problem with the first error in `detail` and all in `errors`. The Kafka error code is used only for a single
 * error.
 */
export function parameterProblem(errors: readonly FieldError[], kafka?: ErrorName) {
  const first = errors[0]!;
  const detail = `${first.pointer} ${first.detail}${errors.length > 1 ? `, and ${errors.length - 1} more` : ""}`;
  if (kafka !== undefined && errors.length === 1) return kafkaProblem(kafka, detail, { status: 422, errors });
  return httpProblem("invalid-parameter", detail, { hint: first.hint, errors });
}

/** Fails the request with 422 for one invalid parameter or header. */
export function rejectParameter(pointer: string, detail: string, hint?: string): never {
  throwProblem(parameterProblem([{ pointer, detail, ...(hint === undefined ? {} : { hint }) }]));
}

function parse(text: string, field: FieldSchema, pattern: RegExp | null): Parsed {
  if (text === NOT_UTF8) return { message: "is not UTF-8: ë, for example, is %C3%AB" };
  switch (field.type) {
    case "integer": {
      const value = Number(text);
      if (!/^-?\d+$/.test(text) || !Number.isSafeInteger(value)) return { message: "is not an integer" };
      if (field.minimum !== undefined && value < field.minimum) return { message: `must be at least ${field.minimum}` };
      if (field.maximum !== undefined && value > field.maximum) return { message: `must be at most ${field.maximum}` };
      return { value };
    }
    case "boolean":
      if (text === "1" || text === "true" || text === "") return { value: true };
      if (text === "0" || text === "false") return { value: false };
      return { message: "must be 1 or 0" };
    default:
      if (field.enum !== undefined && !field.enum.includes(text))
        return { message: `must be one of ${field.enum.join(", ")}`, kafka: field["x-kafka-error"] };
      if (field.minLength !== undefined && text.length < field.minLength)
        return { message: text === "" ? "is empty" : `is shorter than ${field.minLength} characters` };
      if (field.maxLength !== undefined && text.length > field.maxLength)
        return { message: `is longer than ${field.maxLength} characters` };
      if (pattern !== null && !pattern.test(text))
        return { message: field.errorMessage ?? `does not match ${field.pattern}` };
      return { value: text };
  }
}

/** Pattern of a duration, for route schemas. */
export const DURATION = {
  pattern: "^\\d{1,12}(\\.\\d{1,3})?(ms|s|m|h|d|w)?$",
  errorMessage: "is not a duration such as 500ms, 5s or 15m",
};

/**
 * Fastify's validator compiler for paths and queries. Handlers interpret headers and streamed bodies themselves. If a
 * validator returned the headers, Fastify would copy them at each later access.
 */
export const parameterValidator: FastifySchemaCompiler<object> = ({ schema, httpPart }) =>
  httpPart === "params" || httpPart === "querystring" ? parameterParser(schema, httpPart) : () => true;
