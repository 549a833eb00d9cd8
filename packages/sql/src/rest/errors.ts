/** The two error formats: ksqlDB's, and the problem documents of Vitrine's own routes. */
import { httpProblem, type Problem, ProblemError } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import type { FastifyReply } from "fastify";
import { ERROR_CODES, type ErrorCode, SqlError } from "../language/errors.ts";
import { isReadOnly } from "../language/statement.ts";
import type { Entity } from "./entities.ts";

/** A statement of a script failed after the statements of `entities` had succeeded. */
export class StatementError extends SqlError {
  readonly statementText: string;
  readonly entities: readonly Entity[];

  constructor({ reason, at, code }: SqlError, statementText: string, entities: readonly Entity[]) {
    super(reason, at, code);
    this.statementText = statementText;
    this.entities = entities;
  }
}

export function badRequest(reason: string): SqlError {
  return new SqlError(reason, undefined, "badRequest");
}

/** Anything but a `SqlError` or a lack of memory for the body is a bug, and is passed to `onError`. */
export function toSqlError(error: unknown, onError: (error: unknown) => void): SqlError {
  if (error instanceof SqlError) return error;
  if (error instanceof ProblemError) {
    const { status, detail, hint } = error.problem;
    return new SqlError(`${detail}; ${hint}`, undefined, status === 413 ? "tooLarge" : "notReady");
  }
  onError(error);
  return new SqlError(`internal error: ${errorMessageOf(error)}; see the SQL server's log`, undefined, "serverError");
}

export function statusOf({ code }: SqlError): number {
  return Math.floor(ERROR_CODES[code] / 100);
}

export function ksqlError(error: SqlError) {
  const common = { error_code: ERROR_CODES[error.code], message: error.message };
  return error instanceof StatementError
    ? { "@type": "statement_error", ...common, statementText: error.statementText, entities: error.entities }
    : { "@type": "generic_error", ...common };
}

/** "notReady" is "not-ready". */
type Dashed<Name> = Name extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `-${Lowercase<First>}`}${Dashed<Rest>}`
  : "";

export function problemOf(error: SqlError): Problem {
  const name = error.code.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) as Dashed<ErrorCode>;
  const isStatement = error instanceof StatementError;
  const hasChanged = isStatement && error.entities.some((entity) => CHANGES.has(entity["@type"]));
  const mayHaveChanged = isStatement && statusOf(error) >= 500 && !isReadOnly(error.statementText);
  return httpProblem(`sql-${name}`, error.message, {
    ...(hasChanged && { retriable: false }),
    sideEffects: hasChanged || mayHaveChanged ? "possible" : "none",
    extra: { ...error.at, error_code: ERROR_CODES[error.code], ...(isStatement && { results: error.entities }) },
  });
}

const CHANGES: ReadonlySet<string> = new Set(["currentStatus", "inserted", "connector_info", "drop_connector"]);

/** As bytes, because Fastify would add a charset to the type of a string. */
export function sendJson(reply: FastifyReply, body: unknown, type = "application/json"): FastifyReply {
  return reply.type(type).send(Buffer.from(`${JSON.stringify(body)}\n`));
}
