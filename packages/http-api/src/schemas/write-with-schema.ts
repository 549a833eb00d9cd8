/** `?schema=`: what comes as JSON is checked and written in the form of the schema. */
import { httpProblem } from "@vitrine/api";
import type { NewRecord } from "@vitrine/kafka-client";
import type { Envelope } from "../body/envelope.ts";
import type { HttpContext } from "../options.ts";
import { ProblemError, refuse } from "../problem-error.ts";
import type { StreamSource } from "../produce/stream.ts";
import type { SchemaValues, ValueWriter } from "./schema-values.ts";

/** Throws a ProblemError for a value that does not fit. A tombstone stays one. */
export type WithSchema = (record: NewRecord, pointer: string) => NewRecord;

/** null: no schema was asked for. */
export async function withSchemaOf(
  { schemas }: HttpContext,
  topic: string,
  said: string | undefined,
): Promise<WithSchema | null> {
  if (said === undefined) return null;
  const writer = await writerOf(schemas, topic, said, `?schema=${said}`);
  return (record, pointer) => {
    if (record.value === null) return record;
    const encoded = writer.encode(Buffer.from(record.value).toString());
    if ("bytes" in encoded) return { ...record, value: encoded.bytes };
    throw new ProblemError(
      httpProblem({
        status: 422,
        slug: "schema-mismatch",
        title: "The value does not fit its schema",
        detail: `${pointer}${encoded.fault}`,
      }),
    );
  };
}

/** Throws a ProblemError that begins with `label` if the schema cannot be found or used. */
export async function writerOf(
  schemas: HttpContext["schemas"],
  topic: string,
  said: string,
  label: string,
): Promise<ValueWriter> {
  const writer = await (await registryOf(schemas)).writerFor(topic, said);
  if ("code" in writer) {
    const status = Number(String(writer.code).slice(0, 3));
    const detail = `${label}: ${writer.message}`;
    if (status >= 500)
      refuse(
        httpProblem({
          status: 503,
          slug: "schemas-away",
          title: "Schemas cannot be read now",
          detail,
          retriable: true,
        }),
      );
    refuse(
      httpProblem({
        status,
        slug: "no-schema",
        title: "No such schema",
        detail,
        hint: "register one first: POST /subjects/SUBJECT/versions at the schema registry; ?schema takes latest, an id, or SUBJECT:VERSION",
      }),
    );
  }
  return writer;
}

/** Every record or none: what does not fit is named by its place in the body. */
export function encodeAll(records: readonly Envelope[], withSchema: WithSchema | null): readonly Envelope[] {
  if (withSchema === null) return records;
  return records.map((one) => ({
    ...one,
    record: withSchema(one.record, records.length === 1 ? "" : `${one.pointer}: `),
  }));
}

/** Each record by itself. */
export function encodeEach<Piece>(source: StreamSource<Piece>, withSchema: WithSchema | null): StreamSource<Piece> {
  if (withSchema === null) return source;
  return {
    cutter: source.cutter,
    parse(piece, nowMs) {
      const parsed = source.parse(piece, nowMs);
      return parsed === null ? null : { ...parsed, record: withSchema(parsed.record, "") };
    },
  };
}

export async function registryOf(schemas: HttpContext["schemas"]): Promise<SchemaValues> {
  if (schemas !== null) return schemas();
  return refuse(
    httpProblem({
      status: 501,
      slug: "no-schemas",
      title: "No schemas here",
      detail: "this server has no schema registry to ask",
    }),
  );
}
