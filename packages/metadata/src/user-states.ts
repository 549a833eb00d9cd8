/**
 * The states of disabled and deleted users. Like the marks in `first-admin.ts`, they are settings that no request can
 * describe or alter.
 */
import type { UserState } from "@vitrine/core";
import { configOf, type MetadataImage } from "./image/image.ts";
import { BROKER_RESOURCE, configRecord, type MetadataRecord } from "./image/records.ts";

export const USER_STATES_RESOURCE = "user-states";

/** By user name. The map is replaced when a state changes. */
export function storedUserStates(image: MetadataImage): ReadonlyMap<string, string> {
  return configOf(image, "broker", USER_STATES_RESOURCE);
}

export function parseUserState(text: string | null | undefined): UserState | undefined {
  return text ? (JSON.parse(text) as UserState) : undefined;
}

export function userStateOf(image: MetadataImage, name: string): UserState | undefined {
  return parseUserState(storedUserStates(image).get(name));
}

export function userStateRecord(name: string, state: UserState): MetadataRecord {
  const value = JSON.stringify(state);
  return configRecord({ resourceType: BROKER_RESOURCE, resourceName: USER_STATES_RESOURCE, name, value });
}
