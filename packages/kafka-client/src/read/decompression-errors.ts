import type { ErrorName } from "@vitrine/core";
import { MAX_DECOMPRESSED_BYTES } from "@vitrine/protocol";

/** Why a stored batch whose bytes are as they were written cannot be read here, by the error that says so: the end of a sentence about it. */
export const DECOMPRESSION_ERRORS: ReadonlyMap<string, string> = new Map<ErrorName, string>([
  [
    "MESSAGE_TOO_LARGE",
    `unpacks to more than ${MAX_DECOMPRESSED_BYTES} bytes, which is the most that is read here; Kafka's clients may read it`,
  ],
  ["INVALID_RECORD", "holds no records, although its checksum is right: its producer wrote it so"],
  [
    "UNSUPPORTED_FOR_MESSAGE_FORMAT",
    "is in the record format of before Kafka 0.11, which is not read here; Kafka's clients read it",
  ],
  [
    "INVALID_TIMESTAMP",
    "has a number beyond 2^53, mostly a time that its producer did not give in milliseconds; Kafka's clients read it",
  ],
]);
