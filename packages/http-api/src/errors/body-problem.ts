/** The error for a JSON body that does not match its schema. */
import { type FieldError, httpProblem, type Problem } from "@vitrine/api";
import { closest } from "@vitrine/core";
import { FIELD_ERRORS_MAX } from "../body/read-json.ts";
import { nameChoices, type SchemaViolation } from "./schema-violations.ts";

export function bodyProblem(schema: object, violations: readonly SchemaViolation[]): Problem {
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
  return httpProblem("invalid-body", `${first.pointer === "" ? "the body" : first.pointer} ${first.detail}`, {
    hint: first.hint,
    errors,
  });
}

/** In an object with fixed fields, these names can only be an attempt at prototype pollution. */
function forbiddenMember(name: string) {
  return httpProblem("forbidden-member", `the field ${JSON.stringify(name)} is not allowed`);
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
