/** The one rule for a key that a request names (RM2): it stands for the bytes that a write of it would store. */
import { ProblemError } from "@vitrine/api";
import type { RequestContext } from "../../options.ts";
import { withSchemaOf } from "../../schemas/write-with-schema.ts";
import { NO_SCHEMAS } from "../../schemas/topic-schemas.ts";

type SchemaContext = Pick<RequestContext, "schemas" | "schemasOf">;

/** Its UTF-8, or its encoding with the topic's key schema. Throws a ProblemError if it does not fit that. */
export async function storedKey({ schemas, schemasOf }: SchemaContext, topic: string, text: string): Promise<Buffer> {
  const key = Buffer.from(text);
  if (!(await schemasOf(topic)).key) return key;
  const encode = await withSchemaOf({ schemas, schemasOf: () => ({ ...NO_SCHEMAS, key: true }) }, topic, {});
  const [encoded] = await encode!([{ record: { key, value: null, headers: [], timestampMs: 0 } }]);
  if (!(encoded instanceof ProblemError)) return Buffer.from(encoded!.key!);
  const hint = `the keys of ${topic} have a schema; pass a key that matches it, or search with a filter`;
  throw new ProblemError({ ...encoded.problem, hint });
}

/** The filter with its key as it is stored. */
export async function withStoredKey<Filter extends { readonly key?: string | Buffer | undefined }>(
  context: SchemaContext,
  topic: string,
  filter: Filter | undefined,
): Promise<(Omit<Filter, "key"> & { readonly key?: Buffer }) | undefined> {
  if (typeof filter?.key !== "string") return filter as Omit<Filter, "key"> | undefined;
  return { ...filter, key: await storedKey(context, topic, filter.key) };
}
