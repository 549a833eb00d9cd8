import { CLIENT_FRAMES, type ClientFrame, type FieldError, httpProblem, type Problem } from "@vitrine/api";
import { Compile, type Validator } from "typebox/compile";
import { closest } from "@vitrine/core";
import { FIELD_ERRORS_MAX } from "../../body/read-json.ts";
import { nameChoices, violationsOf } from "../../errors/schema-violations.ts";
import { subSchemaName } from "./frame-permissions.ts";
import { invalidFrame } from "./subscription-problems.ts";

/** A validated frame, or its validation problem. */
export type ReadFrame =
  | { readonly ok: true; readonly frame: ClientFrame }
  | { readonly ok: false; readonly problem: Problem };

const SCHEMAS = new Map(Object.entries(CLIENT_FRAMES));
/** Compiled on first use, because most processes never receive a frame. */
const validators = new Map<string, Validator>();

function validatorOf(name: string): Validator | undefined {
  const schema = SCHEMAS.get(name);
  if (schema !== undefined && !validators.has(name)) validators.set(name, Compile(schema));
  return validators.get(name);
}

const NAMES = [...new Set(Array.from(SCHEMAS.values(), ({ properties }) => properties.t.const))];

/** Parses a text message: one object or an array of them; null when it is not JSON of that shape. */
export function parseMessage(text: string): readonly Record<string, unknown>[] | null {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  const frames = Array.isArray(value) ? (value as unknown[]) : [value];
  return frames.every(isObject) ? frames : null;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Validates a frame against its schema. Unknown fields are rejected with a hint. */
export function readFrame(value: Record<string, unknown>): ReadFrame {
  const name = value["t"];
  const validator = typeof name === "string" ? validatorOf(schemaName(name, value)) : undefined;
  if (validator === undefined) return { ok: false, problem: unknownFrame(name) };
  const subjects = name === "sub" ? ["topics", "view", "table"].filter((field) => Object.hasOwn(value, field)) : null;
  if (subjects !== null && subjects.length !== 1) return { ok: false, problem: undecidedSub(subjects) };
  if (validator.Check(value)) return { ok: true, frame: value as ClientFrame };
  const what =
    name === "sub"
      ? subscriptionLabel(value)
      : `${/^[aeiou]/.test(name as string) ? "an" : "a"} ${name as string} frame`;
  const errors = fieldErrors(validator, value, what);
  const first = errors[0];
  const detail = first === undefined ? "does not match its schema" : `${first.pointer} ${first.detail}`;
  const hint = unknownMembers(value, validator) ?? undefined;
  return { ok: false, problem: invalidFrame(`${String(name)}: ${detail}`, { hint, errors }) };
}

function subscriptionLabel(value: Record<string, unknown>): string {
  if ("view" in value) return "a view subscription";
  if ("table" in value) return "a table subscription";
  return "group" in value ? "a group subscription" : "a record subscription";
}

/** Replaces the validator's two generic errors for an unknown field with one readable error. */
function fieldErrors(validator: Validator, value: unknown, what: string): FieldError[] {
  return nameChoices(violationsOf(validator, value)).flatMap((error): FieldError[] => {
    if (error.keyword === "boolean") return [];
    if (error.keyword !== "additionalProperties")
      return [{ pointer: error.instancePath === "" ? "/" : error.instancePath, detail: error.message }];
    const where = error.instancePath === "" ? what : error.instancePath;
    return error.params.additionalProperties.slice(0, FIELD_ERRORS_MAX).map((member) => ({
      pointer: `${error.instancePath}/${member}`,
      detail: `is not a field of ${where}`,
    }));
  });
}

function undecidedSub(subjects: readonly string[]): Problem {
  return subjects.length > 0
    ? invalidFrame(`a sub frame must have either ${subjects.join(" or ")}, not both`, {
        hint: "send two sub frames with different ids",
      })
    : invalidFrame("a sub frame must have either topics (for records), a view or a table", {
        hint: 'for example {"t":"sub","id":1,"topics":["orders"]} or {"t":"sub","id":1,"view":"cluster"}',
      });
}

function schemaName(name: string, value: Record<string, unknown>): string {
  if (name !== "sub") return name.startsWith("sub_") ? "" : name;
  return subSchemaName(value);
}

function unknownFrame(name: unknown): Problem {
  const text = typeof name === "string" ? name : "";
  const near = closest(text, NAMES);
  return httpProblem("unknown-frame", `unknown client frame type t=${JSON.stringify(text.slice(0, 50))}`, {
    hint: near === undefined ? `valid frame types are ${NAMES.join(", ")}` : `did you mean ${near}?`,
  });
}

function unknownMembers(value: Record<string, unknown>, validator: Validator): string | null {
  const schema = validator.Type() as { properties?: Record<string, unknown> };
  const known = Object.keys(schema.properties ?? {});
  for (const member of Object.keys(value)) {
    if (known.includes(member)) continue;
    const near = closest(member, known);
    return near === undefined ? `valid fields are ${known.join(", ")}` : `${member}: did you mean ${near}?`;
  }
  return null;
}
