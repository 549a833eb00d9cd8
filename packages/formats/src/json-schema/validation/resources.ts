/** Where `$ref` leads when values are validated: base URIs, anchors and JSON Pointers (SR42). Nothing is fetched. */
import { ownValue } from "@vitrine/core";
import { decoded, type JsonSchema, textOf } from "../documents.ts";
import { isJsonObject, type JsonObject } from "../json-text.ts";
import { type Draft, draftOf, metaSchemaAt } from "./drafts.ts";

/** A document, or a subschema with an `$id` of its own. */
export interface Resource {
  readonly root: JsonSchema;
  readonly uri: string;
  readonly draft: Draft;
  readonly anchors: Map<string, JsonObject>;
  /** `$recursiveAnchor` is the one with the empty name. */
  readonly dynamicAnchors: Map<string, JsonObject>;
}

export interface Target {
  readonly schema: JsonSchema;
  readonly resource: Resource;
}

/** The base URI of a schema without `$id`. */
const DEFAULT_BASE = "registry:///";
/** Their values are data, in which `$id` means nothing. */
const DATA_KEYWORDS: ReadonlySet<string> = new Set(["const", "enum", "default", "examples"]);
/** Their values are schemas by name, and a name is not a keyword. */
const MAP_KEYWORDS: ReadonlySet<string> = new Set([
  "properties",
  "patternProperties",
  "definitions",
  "$defs",
  "dependencies",
  "dependentSchemas",
]);

export class Resources {
  readonly main: Resource;
  readonly #byUri = new Map<string, Resource>();
  /** By the names of the registry's references. */
  readonly #byName = new Map<string, Resource>();
  readonly #owners = new Map<JsonObject, Resource>();

  constructor(root: JsonSchema, references: ReadonlyMap<string, JsonSchema>) {
    this.main = this.#addDocument(root, DEFAULT_BASE, 7);
    for (const [name, schema] of references) {
      const uri = resolveUri(splitFragment(name)[0], this.main.uri);
      const resource = this.#addDocument(schema, uri, this.main.draft);
      this.#byName.set(splitFragment(name)[0], resource);
      if (uri !== this.main.uri) this.#byUri.set(uri, resource);
    }
  }

  /** The resource that a subschema belongs to; `outer` is that of its parent. */
  ownerOf(schema: JsonSchema, outer: Resource): Resource {
    return typeof schema === "boolean" ? outer : (this.#owners.get(schema) ?? outer);
  }

  /** Null if the target does not exist. */
  resolve(reference: string, from: Resource): Target | null {
    const [address, fragment] = splitFragment(reference);
    let resource = address === "" ? from : this.#find(address, from);
    if (resource === undefined) return null;
    let found: unknown = resource.root;
    if (fragment.startsWith("/"))
      for (const part of fragment.slice(1).split("/")) {
        const name = decoded(part).replaceAll("~1", "/").replaceAll("~0", "~");
        found = Array.isArray(found) ? found[Number(name)] : isJsonObject(found) ? ownValue(found, name) : undefined;
        if (isJsonObject(found)) resource = this.ownerOf(found, resource);
      }
    else if (fragment !== "") found = resource.anchors.get(decoded(fragment));
    return typeof found === "boolean" || isJsonObject(found) ? { schema: found, resource } : null;
  }

  #find(address: string, from: Resource): Resource | undefined {
    const uri = resolveUri(address, from.uri);
    const known = this.#byUri.get(uri) ?? this.#byName.get(address);
    const meta = known === undefined ? metaSchemaAt(uri) : undefined;
    return meta === undefined ? known : this.#addDocument(meta, uri, from.draft);
  }

  #addDocument(root: JsonSchema, uri: string, inherited: Draft): Resource {
    const draft = draftOf(root, inherited);
    const resource = this.#addResource(root, resolveUri(splitFragment(idOf(root, draft))[0], uri), draft);
    if (!this.#byUri.has(uri)) this.#byUri.set(uri, resource);
    this.#index(root, resource);
    return resource;
  }

  #addResource(root: JsonSchema, uri: string, draft: Draft): Resource {
    const resource = { root, uri, draft, anchors: new Map(), dynamicAnchors: new Map() };
    if (!this.#byUri.has(uri)) this.#byUri.set(uri, resource);
    return resource;
  }

  #index(schema: unknown, outer: Resource): void {
    if (Array.isArray(schema)) for (const item of schema) this.#index(item, outer);
    if (!isJsonObject(schema)) return;
    const isIdIgnored = outer.draft <= 7 && typeof schema["$ref"] === "string";
    const [address, fragment] = splitFragment(isIdIgnored ? "" : idOf(schema, outer.draft));
    const uri = schema === outer.root ? outer.uri : resolveUri(address, outer.uri);
    const resource = uri === outer.uri ? outer : this.#addResource(schema, uri, draftOf(schema, outer.draft));
    this.#owners.set(schema, resource);
    const dynamicAnchor = resource.draft === 2020 ? textOf(schema, "$dynamicAnchor") : "";
    for (const anchor of [decoded(fragment), textOf(schema, "$anchor"), dynamicAnchor])
      if (anchor !== "" && !resource.anchors.has(anchor)) resource.anchors.set(anchor, schema);
    if (dynamicAnchor !== "") resource.dynamicAnchors.set(dynamicAnchor, schema);
    if (resource.draft === 2019 && schema === resource.root && schema["$recursiveAnchor"] === true)
      resource.dynamicAnchors.set("", schema);
    for (const [keyword, value] of Object.entries(schema))
      if (typeof value === "object" && !DATA_KEYWORDS.has(keyword))
        this.#index(MAP_KEYWORDS.has(keyword) && isJsonObject(value) ? Object.values(value) : value, resource);
  }
}

function idOf(schema: JsonSchema, draft: Draft): string {
  return textOf(schema, draft === 4 ? "id" : "$id");
}

export function splitFragment(reference: string): readonly [address: string, fragment: string] {
  const hash = reference.indexOf("#");
  return hash === -1 ? [reference, ""] : [reference.slice(0, hash), reference.slice(hash + 1)];
}

function resolveUri(address: string, base: string): string {
  if (address === "") return base;
  return URL.canParse(address, base) ? new URL(address, base).href : address;
}
