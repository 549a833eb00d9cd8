import type { ErrorName } from "@vitrine/core";

/**
 * Malformed input, or a message that cannot be encoded in the requested version. It is the only error that the codec
 * throws. The listener turns it into an error response or closes the connection.
 */
export class ProtocolError extends Error {
  override readonly name = "ProtocolError";
  /** The Kafka error that a response would carry. */
  readonly errorName: ErrorName;

  constructor(message: string, errorName: ErrorName = "INVALID_REQUEST") {
    super(message);
    this.errorName = errorName;
  }
}
