/** A record decoded from the log. Its key, value and headers remain bytes. */
export type { RecordHeader, StoredRecord as LogRecord } from "@vitrine/protocol";
export { binaryStringOf, type RecordBytes, sizeOfBytes, utf8Of } from "@vitrine/protocol";
