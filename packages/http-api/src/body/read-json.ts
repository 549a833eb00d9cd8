/** JSON text in a request's body, and the errors that name the place of a mistake. */
import type { IncomingMessage } from "node:http";
import { httpProblem, throwProblem } from "@vitrine/api";
import { JsonSyntaxError, lineAndColumn, scanText } from "./json-scanner.ts";
import { firstNotUtf8 } from "./not-utf8.ts";
import { readBody } from "./read-body.ts";
import { ENCODING_HINT, toUtf8 } from "./text-encoding.ts";

const STRAY_BODY_BYTES_MAX = 1024 * 1024;
/** Content types that are parsed as JSON, including the defaults of common clients. */
export const JSON_TYPES: ReadonlySet<string> = new Set([
  "",
  "application/json",
  "application/x-www-form-urlencoded",
  "application/merge-patch+json",
  "text/json",
  // The default of fetch() for a string body.
  "text/plain",
]);
/** The first errors show what to fix, and a body can have millions. */
export const FIELD_ERRORS_MAX = 20;

/** Reads a body of any type, for a route that only checks whether it asks for something. */
export async function readStrayText(request: IncomingMessage, idleMs: number): Promise<string> {
  const bytes = await readBody(request, { bytesMax: STRAY_BODY_BYTES_MAX, idleMs });
  return new TextDecoder().decode(toUtf8(bytes, null));
}

/** JSON.parse with error positions. `__proto__` becomes an ordinary property, because it is a valid topic name. */
export function parseJson(bytes: Uint8Array): unknown {
  try {
    scanText(bytes);
  } catch (error) {
    if (error instanceof JsonSyntaxError) throwProblem(syntaxProblem(bytes, error));
    throw error;
  }
  return JSON.parse(new TextDecoder().decode(bytes)) as unknown;
}

/** A 400 problem with the byte, line and column. `firstLine` is where the bytes start in their body. */
export function syntaxProblem(bytes: Uint8Array, error: JsonSyntaxError, firstLine = 1) {
  // A wrong encoding can cause a misleading syntax error, so it is reported first.
  const notUtf8 = firstNotUtf8(bytes);
  const at = notUtf8 === -1 ? error.at : notUtf8;
  const message = notUtf8 === -1 ? error.message : "the text is not UTF-8";
  const hint = notUtf8 === -1 ? (formHint(bytes) ?? error.hint) : ENCODING_HINT;
  const { line, column } = lineAndColumn(bytes, at);
  const position = { line: firstLine + line - 1, column };
  return httpProblem("invalid-json", `${message} (byte ${at}, line ${position.line}, column ${position.column})`, {
    hint,
    extra: { byte: at, ...position },
  });
}

/** For `curl -d name=value`. */
function formHint(bytes: Uint8Array): string | undefined {
  const name = /^([\w.]+)=/.exec(new TextDecoder().decode(bytes.subarray(0, 100)))?.[1];
  return name === undefined ? undefined : `send JSON, not form fields: {"${name}":...}`;
}
