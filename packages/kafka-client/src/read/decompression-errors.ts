import type { ErrorName } from "@vitrine/core";
import { MAX_DECOMPRESSED_BYTES } from "@vitrine/protocol";

/** Why a stored batch whose bytes are as they were written cannot be read here, by the error that says so: the end of a sentence about it. */
export const DECOMPRESSION_ERRORS: ReadonlyMap<string, string> = new Map<ErrorName, string>([
  [
    "MESSAGE_TOO_LARGE",
    `decompresses to more than this server's limit of ${MAX_DECOMPRESSED_BYTES} bytes; Kafka clients may be able to read it`,
  ],
  [
    "INVALID_RECORD",
    "contains no valid records although its checksum is correct; its producer wrote a malformed batch",
  ],
  [
    "UNSUPPORTED_FOR_MESSAGE_FORMAT",
    "uses the record format from before Kafka 0.11, which this server does not support; Kafka clients can read it",
  ],
  [
    "INVALID_TIMESTAMP",
    "contains a number above 2^53, usually a timestamp that is not in milliseconds; Kafka clients can read it",
  ],
]);
