/** Validates values against a JSON Schema (SR43). A subschema is compiled when the first value reaches it. */
import { ownValue } from "@vitrine/core";
import { spend } from "../../budget/bounded.ts";
import type { JsonSchema } from "../documents.ts";
import { isJsonObject, type JsonObject } from "../json-text.ts";
import { isNumber } from "../../json/exact-number.ts";
import { compilePattern, type Pattern } from "../pattern.ts";
import { arrayChecks, unevaluatedItems } from "./array-keywords.ts";
import { allOf, type Check, type DynamicScope, type Site, UnusableSchema } from "./check.ts";
import { type Draft, draftOf, metaSchemaOf } from "./drafts.ts";
import { describeFailure, type Failure, failure, RANK } from "./failure.ts";
import { logicChecks, tracking } from "./logic-keywords.ts";
import { objectChecks, unevaluatedProperties } from "./object-keywords.ts";
import { type Resource, Resources, splitFragment } from "./resources.ts";
import { anyValueChecks, numberChecks, quoted, stringChecks } from "./value-keywords.ts";

/** Alternatives that refer to the same schema take exponential time, so long validations remember their results. */
const REFERENCES_BEFORE_MEMO = 1_000;
const MEMO_MAX = 1_000_000;

const FORBIDDEN = failure("is not allowed", RANK.type);
const ACCEPT: Check = () => null;
const REJECT: Check = () => FORBIDDEN;

/** Results by value. */
type Memo = Map<unknown, { readonly scope: DynamicScope; readonly failed: Failure | null }>;

export class Validator {
  readonly #resources: Resources;
  readonly #compilePattern: typeof compilePattern;
  readonly #checks = new Map<JsonObject, Check>();
  readonly #patterns = new Map<string, Pattern | null>();
  /** Cleared for each validation. */
  readonly #memos = new Map<Check, Memo>();
  #followed = 0;

  /** Numbers in schemas and values are `JsonNumber`s. */
  constructor(root: JsonSchema, references: ReadonlyMap<string, JsonSchema>, patterns = compilePattern) {
    this.#resources = new Resources(root, references);
    this.#compilePattern = patterns;
  }

  /** Why the value is invalid, or null. */
  validate(value: unknown): string | null {
    const { main } = this.#resources;
    this.#followed = 0;
    this.#forget();
    try {
      const failed = this.#checkOf(main.root, main)(value, null, []);
      return failed === null ? null : describeFailure(failed);
    } catch (error) {
      if (error instanceof UnusableSchema) return `the schema itself cannot be used: ${error.message}`;
      throw error;
    } finally {
      this.#forget();
    }
  }

  #forget(): void {
    if (this.#memos.size > 0) this.#memos.clear();
  }

  #checkOf(schema: unknown, outer: Resource): Check {
    if (!isJsonObject(schema)) return schema === false ? REJECT : ACCEPT;
    const known = this.#checks.get(schema);
    if (known !== undefined) return known;
    const resource = this.#resources.ownerOf(schema, outer);
    const isDynamic = resource.dynamicAnchors.size > 0;
    let compiled: Check | undefined;
    const check: Check = (value, evaluated, scope) => {
      spend(1);
      compiled ??= this.#compile(schema, resource);
      return compiled(value, evaluated, isDynamic && !scope.includes(resource) ? [...scope, resource] : scope);
    };
    this.#checks.set(schema, check);
    return check;
  }

  #compile(schema: JsonObject, resource: Resource): Check {
    const { draft } = resource;
    const references = [...this.#referenceChecks(schema, resource)];
    // Up to draft 7, keywords beside `$ref` are ignored.
    if (draft <= 7 && references.length > 0) return references[0]!;
    const site: Site = {
      draft,
      keyword: (name, since = 4) => (draft >= since ? ownValue(schema, name) : undefined),
      subschema: (inner) => this.#checkOf(inner, resource),
      pattern: (source) => this.#pattern(source),
    };
    const checks = [
      ...anyValueChecks(site),
      ...ofType(isNumber, numberChecks(site)),
      ...ofType((value) => typeof value === "string", stringChecks(site)),
      ...ofType(Array.isArray, arrayChecks(site)),
      ...ofType(isJsonObject, objectChecks(site)),
      ...references,
      ...logicChecks(site),
    ];
    const [items, properties] = [site.keyword("unevaluatedItems", 2019), site.keyword("unevaluatedProperties", 2019)];
    if (items !== undefined) checks.push(...ofType(Array.isArray, [unevaluatedItems(site.subschema(items))]));
    if (properties !== undefined)
      checks.push(...ofType(isJsonObject, [unevaluatedProperties(site.subschema(properties), properties === false)]));
    return items === undefined && properties === undefined ? allOf(checks) : tracking(allOf(checks));
  }

  *#referenceChecks(schema: JsonObject, from: Resource): Iterable<Check> {
    const dynamicKeyword = from.draft === 2020 ? ["$dynamicRef"] : from.draft === 2019 ? ["$recursiveRef"] : [];
    for (const keyword of ["$ref", ...dynamicKeyword]) {
      const reference = ownValue(schema, keyword);
      if (typeof reference !== "string") continue;
      const target = this.#resources.resolve(reference, from);
      if (target === null)
        throw new UnusableSchema(`${keyword} ${quoted(reference)} is neither in the schema nor one of its references`);
      const check = this.#checkOf(target.schema, target.resource);
      const [, anchor] = splitFragment(reference);
      if (keyword === "$ref" || target.resource.dynamicAnchors.get(anchor) !== target.schema) {
        yield this.#remembering(check);
        continue;
      }
      yield this.#remembering((value, evaluated, scope) => {
        const outermost = scope.find(({ dynamicAnchors }) => dynamicAnchors.has(anchor));
        const chosen = outermost === undefined ? check : this.#checkOf(outermost.dynamicAnchors.get(anchor), outermost);
        return chosen(value, evaluated, scope);
      });
    }
  }

  #remembering(check: Check): Check {
    return (value, evaluated, scope) => {
      if (++this.#followed < REFERENCES_BEFORE_MEMO || evaluated !== null) return check(value, evaluated, scope);
      if (this.#followed % MEMO_MAX === 0) this.#forget();
      let memo = this.#memos.get(check);
      if (memo === undefined) this.#memos.set(check, (memo = new Map()));
      const known = memo.get(value);
      if (known?.scope === scope) return known.failed;
      const failed = check(value, null, scope);
      memo.set(value, { scope, failed });
      return failed;
    };
  }

  #pattern(source: string): Pattern {
    let pattern: Pattern | null | undefined;
    return (text) => {
      pattern ??= this.#patterns.get(source);
      if (pattern === undefined) {
        spend(Infinity);
        this.#patterns.set(source, (pattern = this.#compilePattern(source)));
      }
      if (pattern === null) throw new UnusableSchema(`the pattern ${quoted(source)} is not a valid regular expression`);
      return pattern(text);
    };
  }
}

const metaValidators = new Map<Draft, Validator>();

/** Why the schema is invalid under its meta-schema, or null. */
export function checkJsonSchema(schema: JsonSchema): string | null {
  const draft = draftOf(schema);
  // The meta-schemas' patterns only restrict how ids and anchors are spelled, and registered schemas may violate them.
  const validator = metaValidators.get(draft) ?? new Validator(metaSchemaOf(draft), new Map(), () => () => true);
  // Taken out while it runs, because an interruption may leave it half compiled.
  metaValidators.delete(draft);
  const message = validator.validate(schema);
  metaValidators.set(draft, validator);
  return message;
}

/** Keywords for one type accept all others. */
function ofType<Value>(isOfType: (value: unknown) => value is Value, checks: Iterable<Check<Value>>): Check[] {
  const listed = [...checks];
  if (listed.length === 0) return [];
  const check = allOf(listed);
  return [(value, evaluated, scope) => (isOfType(value) ? check(value, evaluated, scope) : null)];
}
