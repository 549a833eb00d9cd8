/**
 * Flags a batch with old timestamps that one of Vitrine's own writers has sent (B120). Last month's orders, uploaded
 * today, would otherwise be acknowledged and then deleted by the next retention check.
 *
 * The flag is in the batch, so that replication alone takes it to every replica, also to one that is added later.
 */
import { ATTRIBUTE, BATCH_AT, type ProduceCheck, sealBatch } from "@vitrine/protocol";
import { OWN_WRITER_TAG, type ProduceRequest, tagData } from "@vitrine/protocol/types";

/** A batch that was just created is younger than this, and is stored as it was sent. */
const FRESH_MS = 1_000;

export function flaggedIfImported(check: ProduceCheck, request: ProduceRequest, wallMs: number): ProduceCheck {
  if (!check.ok) return check;
  const { maxTimestampMs } = check.meta;
  const isOld = maxTimestampMs >= 0 && maxTimestampMs < wallMs - FRESH_MS;
  if (!isOld || tagData(request, OWN_WRITER_TAG) === null) return check;
  // A copy, because the request may be sent again.
  const bytes = new Uint8Array(check.bytes);
  const view = new DataView(bytes.buffer);
  const attributes = check.meta.attributes | ATTRIBUTE.imported;
  view.setInt16(BATCH_AT.attributes, attributes);
  sealBatch(bytes);
  return { ...check, bytes, meta: { ...check.meta, attributes, crc: view.getUint32(BATCH_AT.crc) } };
}
