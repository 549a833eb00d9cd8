import { ATTRIBUTE, BATCH_AT, BATCH_HEADER_BYTES } from "@vitrine/protocol/batch";

/** Reads only the header, before validation, which rejects anything that is not a batch. */
export function isTransactional(records: Uint8Array | null): records is Uint8Array {
  return (
    records !== null &&
    records.length >= BATCH_HEADER_BYTES &&
    (records[BATCH_AT.attributes + 1]! & ATTRIBUTE.transactional) !== 0
  );
}
