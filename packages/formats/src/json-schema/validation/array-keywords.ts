/** Keywords that apply to arrays. */
import { spend } from "../../budget/bounded.ts";
import { equalityKey } from "../json-text.ts";
import type { Check, Site } from "./check.ts";
import { failure, inside } from "./failure.ts";
import { countOf, sizeChecks } from "./value-keywords.ts";

type ArrayCheck = Check<readonly unknown[]>;

export function* arrayChecks(site: Site): Iterable<ArrayCheck> {
  yield* sizeChecks(site, "Items", "items", (value: readonly unknown[]) => value.length);
  const items = site.keyword("items");
  const prefix = site.draft === 2020 ? site.keyword("prefixItems") : items;
  const rest = Array.isArray(items) ? site.keyword("additionalItems") : items;
  if (Array.isArray(prefix) || rest !== undefined) yield itemsCheck(site, Array.isArray(prefix) ? prefix : [], rest);
  const contained = site.keyword("contains", 6);
  if (contained !== undefined) yield containsCheck(site, site.subschema(contained));
  if (site.keyword("uniqueItems") === true) yield uniqueItems;
}

export function unevaluatedItems(check: Check): ArrayCheck {
  return (value, evaluated, scope) => {
    for (const [at, item] of value.entries()) {
      const failed = evaluated!.has(at) ? null : check(item, null, scope);
      if (failed !== null) return inside(at, failed);
      evaluated!.add(at);
    }
    return null;
  };
}

function itemsCheck(site: Site, prefix: readonly unknown[], rest: unknown): ArrayCheck {
  const first = prefix.map((schema) => site.subschema(schema));
  const others = rest === undefined ? undefined : site.subschema(rest);
  return (value, evaluated, scope) => {
    for (let at = 0; at < value.length; at++) {
      const check = at < first.length ? first[at] : others;
      if (check === undefined) break;
      const failed = check(value[at], null, scope);
      if (failed !== null) return inside(at, failed);
      evaluated?.add(at);
    }
    return null;
  };
}

function containsCheck(site: Site, check: Check): ArrayCheck {
  const min = countOf(site.keyword("minContains", 2019)) ?? 1;
  const max = countOf(site.keyword("maxContains", 2019)) ?? Infinity;
  return (value, evaluated, scope) => {
    let count = 0;
    for (const [at, item] of value.entries()) {
      if (check(item, null, scope) !== null) continue;
      count++;
      if (site.draft === 2020) evaluated?.add(at);
    }
    if (count < min) return failure(`must contain at least ${min} valid item(s)`);
    return count > max ? failure(`must contain at most ${max} valid item(s)`) : null;
  };
}

const uniqueItems: ArrayCheck = (value) => {
  spend(value.length);
  const seen = new Map<string, number>();
  for (const [at, item] of value.entries()) {
    const key = equalityKey(item);
    if (seen.has(key)) return failure(`must NOT have duplicate items (items ${seen.get(key)} and ${at} are identical)`);
    seen.set(key, at);
  }
  return null;
};
