/** A JSON Schema with its referenced schemas, and the target of each `$ref`. */

import { ownValue } from "@vitrine/core";
import { isObject } from "../json/parse.ts";

export type JsonSchema = boolean | { readonly [keyword: string]: unknown };

/** A schema, and the document in which its references are resolved. */
export interface Located {
  readonly schema: JsonSchema;
  readonly document: string;
}

/** Limits a chain of references, which may be a cycle. */
const HOPS_MAX = 50;

export class Documents {
  /** By name; the main one is "". */
  readonly #documents: ReadonlyMap<string, JsonSchema>;
  /** By `$id`, `id`, `$anchor`. */
  readonly #named = new Map<string, Located>();

  constructor(documents: ReadonlyMap<string, JsonSchema>) {
    this.#documents = documents;
    for (const [document, schema] of documents) this.#indexNames(schema, document, 0);
  }

  /** The target of a reference, or null. */
  follow(reference: string, from: string): Located | null {
    const hash = reference.indexOf("#");
    const [name, pointer] = hash === -1 ? [reference, ""] : [reference.slice(0, hash), reference.slice(hash + 1)];
    const document = name === "" ? from : this.#documentOf(name);
    if (document === null) return this.#named.get(reference) ?? this.#named.get(name) ?? null;
    const root = this.#documents.get(document);
    if (root === undefined) return null;
    if (pointer === "") return { schema: root, document };
    if (!pointer.startsWith("/")) return this.#named.get(`#${pointer}`) ?? null;
    let value: unknown = root;
    for (const part of pointer.slice(1).split("/")) {
      const step = decoded(part).replaceAll("~1", "/").replaceAll("~0", "~");
      value = Array.isArray(value) ? value[Number(step)] : isObject(value) ? ownValue(value, step) : undefined;
    }
    return isSchema(value) ? { schema: value, document } : null;
  }

  /** Follows a top-level `$ref`. An unresolvable reference allows every value. */
  resolved(located: Located): Located {
    let at = located;
    for (let hops = 0; hops < HOPS_MAX; hops++) {
      if (typeof at.schema === "boolean") return at;
      const { $ref: reference, ...rest } = at.schema;
      if (typeof reference !== "string") return at;
      const target = this.follow(reference, at.document);
      if (target === null) return { schema: true, document: at.document };
      if (!Object.keys(rest).some((keyword) => !ANNOTATIONS.has(keyword))) at = target;
      else
        return { schema: { ...rest, allOf: [...listOf(rest["allOf"]), { $ref: reference }] }, document: at.document };
    }
    return { schema: true, document: at.document };
  }

  #documentOf(name: string): string | null {
    if (this.#documents.has(name)) return name;
    // The name may be relative to the referrer's `$id`, so only file names are compared.
    const file = name.slice(name.lastIndexOf("/") + 1);
    for (const known of this.#documents.keys())
      if (known !== "" && known.slice(known.lastIndexOf("/") + 1) === file) return known;
    return null;
  }

  #indexNames(schema: unknown, document: string, depth: number): void {
    if (depth > 100 || typeof schema !== "object" || schema === null) return;
    if (!Array.isArray(schema)) {
      for (const keyword of ["$id", "id"]) {
        const id = ownValue(schema as Record<string, unknown>, keyword);
        if (typeof id === "string") this.#named.set(id.replace(/#$/, ""), { schema: schema as JsonSchema, document });
      }
      const anchor = ownValue(schema as Record<string, unknown>, "$anchor");
      if (typeof anchor === "string") this.#named.set(`#${anchor}`, { schema: schema as JsonSchema, document });
    }
    for (const member of Object.values(schema)) this.#indexNames(member, document, depth + 1);
  }
}

/** Invalid percent-encoding is taken literally. */
export function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Keywords that do not affect validation. */
export const ANNOTATIONS: ReadonlySet<string> = new Set([
  "$schema",
  "$id",
  "id",
  "$anchor",
  "$comment",
  "$defs",
  "definitions",
  "title",
  "description",
  "default",
  "examples",
  "format",
  "readOnly",
  "writeOnly",
  "deprecated",
  "contentEncoding",
  "contentMediaType",
  "contentSchema",
]);

export function isSchema(value: unknown): value is JsonSchema {
  return typeof value === "boolean" || isObject(value);
}

/** Empty unless the keyword's value is a string. */
export function textOf(schema: JsonSchema, keyword: string): string {
  const value = isObject(schema) ? ownValue(schema, keyword) : undefined;
  return typeof value === "string" ? value : "";
}

export function listOf(value: unknown): readonly JsonSchema[] {
  return Array.isArray(value) ? value.filter((item) => isSchema(item)) : [];
}
