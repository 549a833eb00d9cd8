/** A JSON Schema with its referenced schemas, and the target of each `$ref`. */

import { ownValue } from "@vitrine/core";

export type JsonSchema = boolean | { readonly [keyword: string]: unknown };

/** A schema, and the document whose names its references are in. */
export interface Located {
  readonly schema: JsonSchema;
  readonly document: string;
}

/** Steps from reference to reference: a ring of them leads nowhere. */
const HOPS_MAX = 50;

export class Documents {
  /** By name; the main one is "". */
  readonly #documents: ReadonlyMap<string, JsonSchema>;
  /** By `$id`, `id`, `$anchor`. */
  readonly #named = new Map<string, Located>();

  constructor(documents: ReadonlyMap<string, JsonSchema>) {
    this.#documents = documents;
    for (const [document, schema] of documents) this.#note(schema, document, 0);
  }

  /** Where the reference leads; null: nowhere. */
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

  /** The same schema without a reference in its place; where it leads nowhere, everything is allowed. */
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
    // Relative to the `$id` of whoever says it: what counts is the file.
    const file = name.slice(name.lastIndexOf("/") + 1);
    for (const known of this.#documents.keys())
      if (known !== "" && known.slice(known.lastIndexOf("/") + 1) === file) return known;
    return null;
  }

  #note(schema: unknown, document: string, depth: number): void {
    if (depth > 100 || typeof schema !== "object" || schema === null) return;
    if (!Array.isArray(schema)) {
      for (const keyword of ["$id", "id"]) {
        const id = ownValue(schema as Record<string, unknown>, keyword);
        if (typeof id === "string") this.#named.set(id.replace(/#$/, ""), { schema: schema as JsonSchema, document });
      }
      const anchor = ownValue(schema as Record<string, unknown>, "$anchor");
      if (typeof anchor === "string") this.#named.set(`#${anchor}`, { schema: schema as JsonSchema, document });
    }
    for (const member of Object.values(schema)) this.#note(member, document, depth + 1);
  }
}

/** As it is where its percent signs mean themselves. */
export function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Keywords that say nothing about which values are valid. */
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

export function isObject(value: unknown): value is { readonly [name: string]: unknown } {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The keyword where it is a text, else nothing. */
export function textOf(schema: JsonSchema, keyword: string): string {
  const value = isObject(schema) ? ownValue(schema, keyword) : undefined;
  return typeof value === "string" ? value : "";
}

export function listOf(value: unknown): readonly JsonSchema[] {
  return Array.isArray(value) ? value.filter((item) => isSchema(item)) : [];
}
