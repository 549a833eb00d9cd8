/** A schema as plain data, which any thread can parse. */
import { createHash } from "node:crypto";
import type { ResolvedReference, SchemaType } from "@vitrine/formats/schema";

export interface SchemaSource {
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly ResolvedReference[];
  /** Equal for equal sources. */
  readonly digest: string;
  /** The total length of the text and all references. */
  readonly sizeChars: number;
}

export function schemaSource(type: SchemaType, text: string, references: readonly ResolvedReference[]): SchemaSource {
  const hash = createHash("sha256").update(type);
  let sizeChars = 0;
  for (const part of [text, ...references.flatMap((reference) => [reference.name, reference.text])]) {
    hash.update(`:${part.length}:`).update(part, "utf16le");
    sizeChars += part.length;
  }
  return { type, text, references, digest: hash.digest("base64"), sizeChars };
}
