/** Reads request bodies with any content type, since curl's default type is not JSON. */
import type { IncomingMessage } from "node:http";
import { errorMessageOf } from "@vitrine/core";
import { parseWithNumbers } from "@vitrine/formats/json";
import { bodyMemory, chargeRequest, discardRest } from "@vitrine/http-server";
import { SqlError } from "../language/errors.ts";
import type { Session } from "../server/caller.ts";
import type { SqlService } from "../server/service.ts";
import { scriptExpansion } from "./body-expansion.ts";
import { badRequest } from "./errors.ts";

/** Also of one row in `/inserts-stream`. */
export const BODY_BYTES_MAX = 4 * 1024 * 1024;
const BODY_IDLE_MS = 30_000;

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** The members of a JSON object. Numbers are their original text, so that no digit is lost. */
export type Fields = ReadonlyMap<string, unknown>;

/** Throws the signal's reason when it is aborted. If the caller stops early, the rest of the body is discarded. */
export async function* readChunks(body: IncomingMessage, signal: AbortSignal, idleMs: number): AsyncGenerator<Buffer> {
  let wake: (isIdle: boolean) => void = () => {};
  const onEvent = () => wake(false);
  body.on("readable", onEvent).on("end", onEvent);
  signal.addEventListener("abort", onEvent);
  try {
    for (;;) {
      signal.throwIfAborted();
      // An HTTP/2 stream that was reset ends like a complete one.
      if (body.httpVersionMajor === 2 && body.aborted) throw badRequest("the request was cancelled");
      const chunk = body.read() as Buffer | null;
      if (chunk !== null) yield chunk;
      else if (body.readableEnded) return;
      else {
        const timer = setTimeout(() => wake(true), idleMs);
        const isIdle = await new Promise<boolean>((resolve) => (wake = resolve));
        clearTimeout(timer);
        if (isIdle) throw badRequest(`no part of the request body arrived for ${idleMs / 1_000} s`);
      }
    }
  } finally {
    body.off("readable", onEvent).off("end", onEvent);
    signal.removeEventListener("abort", onEvent);
    void discardRest(body).then((hasEnded) => hasEnded || body.socket.destroy());
  }
}

/** Charges the request for parsing the text (BM8). */
export async function readText(body: IncomingMessage, signal: AbortSignal): Promise<string> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  try {
    for await (const chunk of readChunks(body, signal, BODY_IDLE_MS)) {
      if (sizeBytes + chunk.length > BODY_BYTES_MAX) throw tooLarge("the request body");
      bodyMemory.holdUnparsed(chunk.length, sizeBytes + chunk.length);
      sizeBytes += chunk.length;
      chunks.push(chunk);
    }
  } finally {
    bodyMemory.releaseUnparsed(sizeBytes);
  }
  const bytes = Buffer.concat(chunks.splice(0));
  await chargeRequest(body, scriptExpansion(bytes));
  return decodeText(bytes);
}

export function tooLarge(subject: string): SqlError {
  return new SqlError(`${subject} is larger than ${BODY_BYTES_MAX} bytes; split it`, undefined, "tooLarge");
}

export function decodeText(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw badRequest("the request body is not valid UTF-8; send it as uncompressed UTF-8 text");
  }
}

export function parseFields(text: string): Fields {
  let parsed: unknown;
  try {
    parsed = parseWithNumbers(text, (source) => source);
  } catch (error) {
    throw badRequest(`the request is not valid JSON: ${errorMessageOf(error)}`);
  }
  return fieldsOf(parsed, "the request");
}

/** The value of the first of these fields that is present. */
export function requiredText(fields: Fields, ...names: readonly string[]): string {
  const value = names.map((name) => fields.get(name)).find((one) => one !== undefined && one !== null);
  if (typeof value !== "string") throw badRequest(`the request needs the string field "${names[0]}"`);
  return value;
}

/** Copies a request's properties and variables into its session. */
export function configureSession(session: Session, fields: Fields, service: SqlService): void {
  // ksqlDB's endpoints differ in these names, and its clients mix them up.
  const properties = new Map([...stringMap(fields, "streamsProperties"), ...stringMap(fields, "properties")]);
  const variables = new Map([...stringMap(fields, "sessionVariables"), ...stringMap(fields, "variables")]);
  service.checkProperties(properties);
  for (const [name, value] of properties) session.properties.set(name, value);
  for (const [name, value] of variables) session.variables.set(name, value);
}

/** Waits for the request's `commandSequenceNumber`, if it has one. */
export async function awaitSequenceNumber(fields: Fields, session: Session, service: SqlService): Promise<void> {
  const text = fields.get("commandSequenceNumber") ?? null;
  if (text === null) return;
  if (typeof text !== "string" || !/^-?\d{1,15}$/.test(text))
    throw badRequest("commandSequenceNumber must be an integer from an earlier response");
  if (Number(text) >= 0) await service.awaitCommand(Number(text), session.signal);
}

function stringMap(fields: Fields, field: string): [string, string][] {
  return [...fieldsOf(fields.get(field) ?? {}, field)].flatMap(([name, value]) => {
    if (value === null) return [];
    if (typeof value === "string" || typeof value === "boolean") return [[name, String(value)]];
    throw badRequest(`${JSON.stringify(name)} in ${field} must be a string, a number or a boolean`);
  });
}

function fieldsOf(value: unknown, subject: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw badRequest(`${subject} must be a JSON object`);
  return new Map(Object.entries(value));
}
