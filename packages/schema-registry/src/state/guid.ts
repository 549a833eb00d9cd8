import { createHash } from "node:crypto";
import { stableJson } from "@vitrine/formats/json";
import type { SchemaContent } from "../types.ts";

const guids = new WeakMap<SchemaContent, string>();

/** Depends only on the content, so it is equal in every context. */
export function guidOf(content: SchemaContent): string {
  const known = guids.get(content);
  if (known !== undefined) return known;
  const { text, references, metadata, ruleSet } = content;
  const hash = createHash("md5").update(text);
  if (references.length > 0) hash.update(stableJson(references));
  for (const part of [metadata, ruleSet]) if (part !== null) hash.update("\u0001").update(stableJson(part));
  const guid = hash.digest("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  guids.set(content, guid);
  return guid;
}
