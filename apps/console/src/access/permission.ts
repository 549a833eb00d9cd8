/** What a control or a page requires of the signed-in user. The server decides; the console only reflects it. */
import { type AclOperation, type AclResourceType, CLUSTER_RESOURCE } from "@vitrine/core";

export interface Permission {
  readonly operation: AclOperation;
  readonly type: AclResourceType;
  /** null: on at least one resource of the type. */
  readonly name: string | null;
  /** Another permission that is also sufficient. */
  readonly or?: Permission;
}

/** One permission, or several that are all needed. */
export type Requirement = Permission | readonly Permission[];

export type Allows = (permission: Permission) => boolean;

function on(type: AclResourceType) {
  return (operation: AclOperation, name: string | null): Permission => ({ operation, type, name });
}

export const onTopic = on("TOPIC");
export const onGroup = on("GROUP");
export const onSubject = on("SUBJECT");
export const onTransactionalId = on("TRANSACTIONAL_ID");

export function onCluster(operation: AclOperation): Permission {
  return { operation, type: "CLUSTER", name: CLUSTER_RESOURCE };
}

export const ADMINISTRATOR = onCluster("ALTER");
export const DESCRIBE_CLUSTER = onCluster("DESCRIBE");

/** Kafka checks the cluster before the topic when it creates or deletes a topic. */
export function onTopicOrCluster(operation: "CREATE" | "DELETE", topic: string | null): Permission {
  return { ...onTopic(operation, topic), or: onCluster(operation) };
}

/** `transactional ID` for TRANSACTIONAL_ID. */
export function resourceNoun(type: AclResourceType): string {
  return type === "TRANSACTIONAL_ID" ? "transactional ID" : type.toLowerCase().replace("_", " ");
}

/** `WRITE on topic orders` */
export function permissionText({ operation, type, name }: Permission): string {
  if (type === "CLUSTER") return `${operation} on the cluster`;
  const noun = resourceNoun(type);
  return `${operation} on ${name === null ? `a ${noun}` : name === "*" ? `all ${noun}s` : `${noun} ${name}`}`;
}

/** Names the first permission that is missing; null if none is. */
export function denialReason(allows: Allows, requirement: Requirement | undefined): string | null {
  const missing = [requirement ?? []].flat().find((one) => !allows(one) && !(one.or !== undefined && allows(one.or)));
  if (missing === undefined) return null;
  const text = permissionText(missing);
  return missing === ADMINISTRATOR ? `Requires an administrator (${text}).` : `Requires ${text}.`;
}
