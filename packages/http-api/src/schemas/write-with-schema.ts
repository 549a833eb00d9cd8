/** `?schema=`: what comes as JSON is checked and written in the form of the schema. */
import { httpProblem, type Problem } from "@vitrine/api";
import type { NewRecord } from "@vitrine/kafka-client";
import type { Envelope } from "../body/envelope.ts";
import type { HttpContext } from "../options.ts";
import { ProblemError, refuse } from "../problem-error.ts";
import type { StreamSource } from "../produce/stream.ts";
import type { Encoded, SchemaValues, ValueWriter } from "./schema-values.ts";

/** One result for each record. A tombstone stays one. */
export type WithSchema = (records: readonly NewRecord[]) => Promise<readonly (NewRecord | ProblemError)[]>;

/** null: no schema was asked for. */
export async function withSchemaOf(
  { schemas }: HttpContext,
  topic: string,
  said: string | undefined,
): Promise<WithSchema | null> {
  if (said === undefined) return null;
  const writer = await writerOf(schemas, topic, said, `?schema=${said}`);
  return async (records) => {
    const jsons = records.flatMap(({ value }) => (value === null ? [] : Buffer.from(value).toString()));
    const results = (await writer.encode(jsons)).values();
    return records.map((record) => {
      if (record.value === null) return record;
      const encoded = results.next().value!;
      return "bytes" in encoded ? { ...record, value: encoded.bytes } : new ProblemError(encodingProblem(encoded));
    });
  };
}

export function encodingProblem({ fault: detail, unfinished }: Extract<Encoded, { fault: string }>): Problem {
  switch (unfinished ?? "invalid") {
    case "invalid":
      return httpProblem({ status: 422, slug: "schema-mismatch", title: "The value does not fit its schema", detail });
    case "budget":
      return httpProblem({
        status: 422,
        slug: "schema-budget-exceeded",
        title: "The value is too expensive to validate",
        detail,
      });
    case "busy":
      return httpProblem({
        status: 503,
        slug: "schema-busy",
        title: "The value could not be validated in time",
        detail,
        retriable: true,
      });
  }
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
export async function encodeAll(
  records: readonly Envelope[],
  withSchema: WithSchema | null,
): Promise<readonly Envelope[]> {
  if (withSchema === null) return records;
  const results = await withSchema(records.map(({ record }) => record));
  return records.map((one, at) => {
    const record = results[at]!;
    if (!(record instanceof ProblemError)) return { ...one, record };
    const { problem } = record;
    return refuse(records.length === 1 ? problem : { ...problem, detail: `${one.pointer}: ${problem.detail}` });
  });
}

type Parsed = ReturnType<StreamSource<unknown>["parse"]>;

/** Each record succeeds or fails alone. Those of one chunk are encoded together, as soon as they are cut. */
export function encodeEach<Piece>(source: StreamSource<Piece>, withSchema: WithSchema): StreamSource<Parsed | Error> {
  const { cutter } = source;
  const encode = async (pieces: readonly Piece[]) => {
    const nowMs = Date.now();
    const parsed = pieces.map((piece) => {
      try {
        return source.parse(piece, nowMs);
      } catch (error) {
        return error as Error;
      }
    });
    const records = parsed.flatMap((one) => (one === null || one instanceof Error ? [] : one.record));
    const results = (await withSchema(records)).values();
    return parsed.map((one) => {
      if (one === null || one instanceof Error) return one;
      const record = results.next().value!;
      return record instanceof ProblemError ? record : { ...one, record };
    });
  };
  return {
    cutter: {
      push: async (chunk) => encode(await cutter.push(chunk)),
      end: async () => encode(await cutter.end()),
      get overflow() {
        return cutter.overflow;
      },
      get remark() {
        return cutter.remark ?? null;
      },
    },
    parse(piece) {
      if (piece instanceof Error) throw piece;
      return piece;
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
