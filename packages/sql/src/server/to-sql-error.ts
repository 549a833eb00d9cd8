import { KafkaError } from "@vitrine/kafka-client";
import { RetriableError, TopologyError } from "@vitrine/streams";
import { type Position, SqlError, ValueError } from "../language/errors.ts";

/** Converts an expected failure, and gives it the statement's position if it has none. Any other error is a bug. */
export function toSqlError(error: unknown, at?: Position): unknown {
  if (error instanceof SqlError)
    return error.at === undefined && error.code === "badStatement" ? new SqlError(error.reason, at) : error;
  if (error instanceof ValueError || error instanceof TopologyError) return new SqlError(error.message, at);
  if (error instanceof RetriableError) return new SqlError(error.message, undefined, "notReady");
  if (!(error instanceof KafkaError)) return error;
  const { failure } = error;
  if (failure.error.endsWith("AUTHORIZATION_FAILED")) return new SqlError(failure.message, at, "forbiddenKafkaAccess");
  return failure.retriable ? new SqlError(failure.message, undefined, "notReady") : new SqlError(failure.message, at);
}
