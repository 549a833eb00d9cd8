/**
 * Stores audit log entries in the metadata log. Each is a NoOpRecord with a private tag.
 */
import type { Action } from "@vitrine/core";
import { ACTION_TAG, jsonTag, tagJson } from "@vitrine/protocol/types";
import type { MetadataRecord, RecordOf } from "../image/records.ts";

export function actionRecord(action: Action): MetadataRecord {
  return { type: "NoOpRecord", version: 0, unknownTags: [jsonTag(ACTION_TAG, action)] };
}

/** Returns null if the record has no audit entry. An unreadable entry is skipped too, instead of stopping the node. */
export function actionOf(record: RecordOf<"NoOpRecord">): Action | null {
  return tagJson(record, ACTION_TAG) as Action | null;
}
