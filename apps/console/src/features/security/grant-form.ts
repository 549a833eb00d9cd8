/** The form behind new ACLs and token scopes, and the grants that it stands for. */
import type { GrantRow } from "@vitrine/api";
import { type AclOperation, type AclPatternType, type AclResourceType, CLUSTER_RESOURCE } from "@vitrine/core";
import { OPERATIONS_OF } from "@vitrine/security/acl";
import { resourceNoun } from "../../access/permission.ts";

/** Without DELEGATION_TOKEN and USER, which govern only delegation tokens. */
export const RESOURCE_TYPES = ["TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "SUBJECT"] as const;

export interface GrantForm {
  /** "producer" and "consumer" are the shortcuts of kafka-acls.sh. */
  readonly kind: "consumer" | "producer" | "custom";
  /** Used by "custom"; the shortcuts are about topics. */
  readonly type: AclResourceType;
  readonly name: string;
  readonly pattern: AclPatternType;
  readonly operations: readonly AclOperation[];
  /** A consumer's group or a producer's transactional ID. Optional. */
  readonly clientResource: string;
}

export const blankGrantForm: GrantForm = {
  kind: "consumer",
  type: "TOPIC",
  name: "",
  pattern: "LITERAL",
  operations: [],
  clientResource: "",
};

export function resourceTypeOf({ kind, type }: GrantForm): AclResourceType {
  return kind === "custom" ? type : "TOPIC";
}

export function operationsFor(type: AclResourceType): readonly AclOperation[] {
  return [...OPERATIONS_OF[type], "ALL"];
}

export function grantFormError(form: GrantForm): string | null {
  const type = resourceTypeOf(form);
  if (type !== "CLUSTER" && form.name.trim() === "") return `Enter a ${resourceNoun(type)}, or * for all.`;
  return grantsOf(form).length === 0 ? "Select at least one operation." : null;
}

/** Kafka has no wildcards inside names, so `orders-*` would match nothing that the user means. */
export function wildcardWarning(name: string, pattern: AclPatternType): string | null {
  if (!name.includes("*") || (name.trim() === "*" && pattern === "LITERAL")) return null;
  return "Here * matches only the character *. Use an exact name of * for all, or a prefix without *.";
}

export function grantsOf(form: GrantForm): GrantRow[] {
  const grants = (type: AclResourceType, typed: string, operations: readonly AclOperation[]): GrantRow[] => {
    const name = type === "CLUSTER" ? CLUSTER_RESOURCE : typed.trim();
    // A prefix of * would match only names that start with that character.
    const pattern = type === "CLUSTER" || name === "*" ? "LITERAL" : form.pattern;
    if (name === "") return [];
    return operations.map((operation) => ({
      resource_type: type,
      resource_name: name,
      pattern_type: pattern,
      operation,
    }));
  };
  switch (form.kind) {
    case "consumer":
      return [...grants("TOPIC", form.name, ["READ", "DESCRIBE"]), ...grants("GROUP", form.clientResource, ["READ"])];
    case "producer":
      return [
        ...grants("TOPIC", form.name, ["WRITE", "DESCRIBE", "CREATE"]),
        ...grants("TRANSACTIONAL_ID", form.clientResource, ["WRITE", "DESCRIBE"]),
      ];
    case "custom": {
      const valid = operationsFor(form.type).filter((operation) => form.operations.includes(operation));
      return grants(form.type, form.name, valid);
    }
  }
}
