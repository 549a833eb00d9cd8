/**
 * Records which administrator files have been applied, so that a restart never restores a password that was changed
 * since. The marks are settings of a broker whose name is not a node ID, which no request can describe or alter.
 */
import { configOf, type MetadataImage } from "./image/image.ts";
import { BROKER_RESOURCE, configRecord, type MetadataRecord } from "./image/records.ts";

export const FIRST_ADMIN_RESOURCE = "first-admin";
const MARKS_MAX = 100;

export function isAdminFileApplied(image: MetadataImage, fingerprint: string): boolean {
  return configOf(image, "broker", FIRST_ADMIN_RESOURCE).has(fingerprint);
}

/** Adds a mark, and removes the oldest ones beyond the limit. */
export function adminFileRecords(image: MetadataImage, fingerprint: string): MetadataRecord[] {
  const mark = (name: string, value: string | null) =>
    configRecord({ resourceType: BROKER_RESOURCE, resourceName: FIRST_ADMIN_RESOURCE, name, value });
  const oldest = [...configOf(image, "broker", FIRST_ADMIN_RESOURCE).keys()].slice(0, 1 - MARKS_MAX);
  return [...oldest.map((name) => mark(name, null)), mark(fingerprint, "applied")];
}
