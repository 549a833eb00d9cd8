/** Matches argument types against the type patterns of a signature (XE19). */
import type { TypePattern } from "../functions/signature.ts";
import { arrayType, BIGINT, decimalType, mapType, NULL, type SqlType, structType } from "../language/types.ts";
import { commonType } from "../values/cast.ts";
import { asDecimalType } from "../values/decimal.ts";

export type Bindings = Map<string, SqlType>;

/** Widens each variable of the pattern to hold its part of the type. A mismatch shows when the argument is coerced. */
export function bind(pattern: TypePattern, type: SqlType, bindings: Bindings): void {
  if (pattern.kind === "variable") {
    const widened = commonType(bindings.get(pattern.name) ?? NULL, type);
    if (widened !== null) bindings.set(pattern.name, widened);
  } else if (pattern.kind === "ARRAY" && type.kind === "ARRAY") {
    bind(pattern.item, type.item, bindings);
  } else if (pattern.kind === "MAP" && type.kind === "MAP") {
    bind(pattern.key, type.key, bindings);
    bind(pattern.value, type.value, bindings);
  }
}

/** The type that the pattern stands for. `ANY` and `DECIMAL` take theirs from the argument. */
export function instantiate(pattern: TypePattern, bindings: Bindings, argument: SqlType = NULL): SqlType {
  switch (pattern.kind) {
    case "exact":
      return pattern.type;
    case "variable":
      return bindings.get(pattern.name) ?? NULL;
    case "ANY":
      return argument;
    case "UNIT":
      return BIGINT;
    case "DECIMAL":
      return argument.kind === "NULL" ? decimalType(1, 0) : asDecimalType(argument);
    case "ARRAY":
      return arrayType(instantiate(pattern.item, bindings, argument.kind === "ARRAY" ? argument.item : NULL));
    case "MAP": {
      const { key, value } = argument.kind === "MAP" ? argument : { key: NULL, value: NULL };
      return mapType(instantiate(pattern.key, bindings, key), instantiate(pattern.value, bindings, value));
    }
    case "STRUCT":
      return structType(pattern.fields.map(({ name, type }) => ({ name, type: instantiate(type, bindings) })));
    case "lambda":
      return instantiate(pattern.result, bindings, argument);
  }
}
