/** Stores API tokens in the metadata log. Each change is a NoOpRecord with a private tag, like an audit log entry. */
import type { ApiToken } from "@vitrine/core";
import { API_TOKEN_TAG, jsonTag, tagJson } from "@vitrine/protocol/types";
import type { MetadataRecord, RecordOf } from "./image/records.ts";

export interface ApiTokenChange {
  readonly id: string;
  /** null revokes the token. */
  readonly token: ApiToken | null;
}

export function apiTokenRecord(change: ApiTokenChange): MetadataRecord {
  return { type: "NoOpRecord", version: 0, unknownTags: [jsonTag(API_TOKEN_TAG, change)] };
}

export function apiTokenChangeOf(record: RecordOf<"NoOpRecord">): ApiTokenChange | null {
  return tagJson(record, API_TOKEN_TAG) as ApiTokenChange | null;
}
