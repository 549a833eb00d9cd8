/** Keywords that apply to objects. Only own properties count: one may be called `constructor` or `__proto__`. */
import { spend } from "../../budget/bounded.ts";
import { isJsonObject, type JsonObject } from "../json-text.ts";
import type { Check, Site } from "./check.ts";
import { describeFailure, type Failure, failure, inside } from "./failure.ts";
import { quoted, sizeChecks } from "./value-keywords.ts";

type ObjectCheck = Check<JsonObject>;

export function* objectChecks(site: Site): Iterable<ObjectCheck> {
  // First, so that a wrong discriminator is what rules out an alternative.
  if (["properties", "patternProperties", "additionalProperties"].some((name) => site.keyword(name) !== undefined))
    yield propertiesCheck(site);
  const required = site.keyword("required");
  if (Array.isArray(required)) yield requiredCheck(required, "");
  yield* sizeChecks(site, "Properties", "properties", (value: JsonObject) => Object.keys(value).length);
  const names = site.keyword("propertyNames", 6);
  if (names !== undefined) yield namesCheck(site.subschema(names));
  // Later drafts split `dependencies` in two, and recommend that it keeps working.
  for (const keyword of site.draft <= 7 ? ["dependencies"] : ["dependencies", "dependentRequired", "dependentSchemas"])
    for (const [name, needs] of entriesOf(site.keyword(keyword))) {
      const when = ` when property '${name}' is present`;
      const check = Array.isArray(needs) ? requiredCheck(needs, when) : site.subschema(needs);
      yield (value, evaluated, scope) => (Object.hasOwn(value, name) ? check(value, evaluated, scope) : null);
    }
}

export function unevaluatedProperties(check: Check, isForbidden: boolean): ObjectCheck {
  return (value, evaluated, scope) => {
    for (const [name, member] of Object.entries(value)) {
      if (evaluated!.has(name)) continue;
      if (isForbidden) return failure(`must NOT have unevaluated properties: ${quoted(name)}`);
      const failed = check(member, null, scope);
      if (failed !== null) return inside(name, failed);
      evaluated!.add(name);
    }
    return null;
  };
}

function propertiesCheck(site: Site): ObjectCheck {
  const named = new Map(entriesOf(site.keyword("properties")).map(([name, schema]) => [name, site.subschema(schema)]));
  const patterned = entriesOf(site.keyword("patternProperties")).map(
    ([source, schema]) => [site.pattern(source), site.subschema(schema)] as const,
  );
  const additional = site.keyword("additionalProperties");
  const others = additional === undefined ? undefined : site.subschema(additional);
  return (value, evaluated, scope) => {
    const members = Object.entries(value);
    spend(members.length);
    for (const [name, member] of members) {
      const own = named.get(name);
      let failed: Failure | null = own?.(member, null, scope) ?? null;
      let isKnown = own !== undefined;
      for (const [matches, check] of patterned) {
        if (failed !== null || !matches(name)) continue;
        isKnown = true;
        failed = check(member, null, scope);
      }
      if (!isKnown) {
        if (others === undefined) continue;
        if (additional === false) return failure(`must NOT have additional properties: ${quoted(name)}`);
        failed = others(member, null, scope);
      }
      if (failed !== null) return inside(name, failed);
      evaluated?.add(name);
    }
    return null;
  };
}

function requiredCheck(names: readonly unknown[], when: string): ObjectCheck {
  const required = names.map(String);
  return (value) => {
    const missing = required.find((name) => !Object.hasOwn(value, name));
    return missing === undefined ? null : failure(`must have required property '${missing}'${when}`);
  };
}

function namesCheck(check: Check): ObjectCheck {
  return (value, _evaluated, scope) => {
    for (const name of Object.keys(value)) {
      const failed = check(name, null, scope);
      if (failed !== null) return failure(`has the invalid property name ${quoted(name)}: ${describeFailure(failed)}`);
    }
    return null;
  };
}

function entriesOf(keyword: unknown): readonly (readonly [string, unknown])[] {
  return isJsonObject(keyword) ? Object.entries(keyword) : [];
}
