/** Keywords that apply several subschemas to the same value. */
import { allOf, type Check, type Site } from "./check.ts";
import { type Failure, failure } from "./failure.ts";

export function* logicChecks(site: Site): Iterable<Check> {
  for (const keyword of ["allOf", "anyOf", "oneOf"] as const) {
    const schemas = site.keyword(keyword);
    if (!Array.isArray(schemas)) continue;
    const checks = schemas.map((schema) => site.subschema(schema));
    yield keyword === "allOf" ? allOf(checks) : choiceCheck(keyword, checks.map(isolated));
  }
  if (site.keyword("not") !== undefined) {
    const [check, failed] = [
      site.subschema(site.keyword("not")),
      failure("must NOT be valid against the schema in not"),
    ];
    yield (value, _evaluated, scope) => (check(value, null, scope) === null ? failed : null);
  }
  if (site.keyword("if", 7) !== undefined) {
    const condition = isolated(site.subschema(site.keyword("if")));
    const [ifValid, otherwise] = [site.subschema(site.keyword("then")), site.subschema(site.keyword("else"))];
    yield (value, evaluated, scope) =>
      (condition(value, evaluated, scope) === null ? ifValid : otherwise)(value, evaluated, scope);
  }
}

/** The check sees only what it evaluates itself, and that counts for its parent only if it succeeds. */
export function tracking(check: Check): Check {
  return (value, evaluated, scope) => {
    const own = new Set<string | number>();
    const failed = check(value, own, scope);
    if (failed === null && evaluated !== null) for (const key of own) evaluated.add(key);
    return failed;
  };
}

function isolated(check: Check): Check {
  const tracked = tracking(check);
  return (value, evaluated, scope) => (evaluated === null ? check : tracked)(value, evaluated, scope);
}

function choiceCheck(keyword: "anyOf" | "oneOf", checks: readonly Check[]): Check {
  return (value, evaluated, scope) => {
    let closest: Failure | null = null;
    let matched = -1;
    for (let at = 0; at < checks.length; at++) {
      const failed = checks[at]!(value, evaluated, scope);
      if (failed !== null) {
        if (closest === null || failed.rank >= closest.rank) closest = failed;
        continue;
      }
      if (keyword === "anyOf" && evaluated === null) return null;
      if (keyword === "oneOf" && matched >= 0)
        return failure(`must match exactly one schema in oneOf, but matches ${matched} and ${at}`);
      matched = at;
    }
    if (matched >= 0) return null;
    return closest === null
      ? failure(`must match a schema in ${keyword}`)
      : { rank: closest.rank, choice: keyword, cause: closest };
  };
}
