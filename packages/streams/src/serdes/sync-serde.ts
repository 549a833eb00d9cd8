import { TopologyError } from "../api/errors.ts";

/** Checks what a serde returned. No exception handler may skip the error, because it would skip every record. */
export function syncSerdeResult<T>(result: T, topic: string): T {
  if (typeof (result as PromiseLike<unknown> | null | undefined)?.then !== "function") return result;
  // Its rejection would end the process before this error is reported.
  Promise.resolve(result).catch(() => undefined);
  throw new TopologyError(
    `a serde of topic ${topic} returned a promise, but serdes must be synchronous; use serdes.avro(), protobuf() or ` +
      "jsonSchema() for a Schema Registry, or use serdes.bytes() and convert in mapAsync",
  );
}
