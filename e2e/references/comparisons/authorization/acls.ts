/** Draws ACL sets for Alice, and installs them. */
import {
  type Acl,
  type AclCodes,
  aclCodes,
  aclKey,
  type AclResourceType,
  CLUSTER_RESOURCE,
  randomBelow,
  seededRandom,
} from "@vitrine/core";
import { newCreateAclsRequest, newDeleteAclsRequest, newDescribeAclsRequest } from "@vitrine/protocol/types";
import { OPERATIONS_OF } from "@vitrine/security";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import type { Server } from "./servers.ts";

const TYPES = ["TOPIC", "TOPIC", "TOPIC", "GROUP", "GROUP", "TRANSACTIONAL_ID", "CLUSTER"] as const;
const LITERALS = ["*", "*", "orders", "orders-eu", "billing", "orders-missing", "missing", "doomed", "orders-classic"];
const PREFIXES = ["o", "orders", "orders-", "orders-e", "b", "billing-", "*"];

export const ANY_ACL = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};

export function randomAcls(seed: number): Acl[] {
  const random = seededRandom(seed);
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!;
  const acls = Array.from({ length: 10 + randomBelow(random, 50) }, (): Acl => {
    const resourceType = pick(TYPES);
    const isPrefix = resourceType !== "CLUSTER" && pick([true, false]);
    return {
      resourceType,
      resourceName: resourceType === "CLUSTER" ? CLUSTER_RESOURCE : pick(isPrefix ? PREFIXES : LITERALS),
      patternType: isPrefix ? "PREFIXED" : "LITERAL",
      operation: pick([...OPERATIONS_OF[resourceType], "ALL"]),
      principal: pick(["User:alice", "User:alice", "User:alice", "User:*", "User:bob"]),
      host: pick(["*", "*", "*", "127.0.0.1", "192.0.2.1"]),
      permission: pick(["ALLOW", "ALLOW", "ALLOW", "ALLOW", "DENY"]),
    };
  });
  return [...new Map(acls.map((acl) => [aclKey(acl), acl])).values()];
}

export function allowAll(...types: readonly AclResourceType[]): Acl[] {
  return types.map((resourceType) => ({
    resourceType,
    resourceName: resourceType === "CLUSTER" ? CLUSTER_RESOURCE : "*",
    patternType: "LITERAL",
    operation: "ALL",
    principal: "User:alice",
    host: "*",
    permission: "ALLOW",
  }));
}

export function creationOf({ patternType, ...codes }: AclCodes) {
  return { ...codes, resourcePatternType: patternType };
}

/** Replaces all ACLs. The broker learns of each change after the controller. */
export async function setAcls(server: Server, acls: readonly Acl[]): Promise<void> {
  await server.admin.send("DeleteAcls", 3, newDeleteAclsRequest({ filters: [ANY_ACL] }));
  await waitForAclCount(server, 0);
  const creations = acls.map((acl) => creationOf(aclCodes(acl)));
  if (acls.length > 0) await server.admin.send("CreateAcls", 3, newCreateAclsRequest({ creations }));
  await waitForAclCount(server, acls.length);
}

async function waitForAclCount({ admin }: Server, count: number): Promise<void> {
  const hasCount = async () => {
    const { resources } = await admin.send("DescribeAcls", 3, newDescribeAclsRequest(ANY_ACL));
    return resources.flatMap(({ acls }) => acls).length === count;
  };
  await waitFor(hasCount, { timeoutMs: 60_000, everyMs: 5, what: () => `${count} ACLs` });
}
