/** Stores API tokens in the metadata log. Each change is a NoOpRecord with a private tag, like an audit log entry. */
import { API_TOKEN_TAG, type ApiTokenChange, jsonTag, tagJson } from "@vitrine/protocol/types";
import type { MetadataRecord, RecordOf } from "./image/records.ts";

export function apiTokenRecord(change: ApiTokenChange): MetadataRecord {
  return { type: "NoOpRecord", version: 0, unknownTags: [jsonTag(API_TOKEN_TAG, change)] };
}

export function apiTokenChangeOf(record: RecordOf<"NoOpRecord">): ApiTokenChange | null {
  return tagJson(record, API_TOKEN_TAG) as ApiTokenChange | null;
}
