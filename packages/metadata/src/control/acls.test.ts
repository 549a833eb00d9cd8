import { type Acl, aclCodes, type ApiToken, errorFromCode } from "@vitrine/core";
import { newAlterUserScramCredentialsRequest, newDeleteAclsRequestDeleteAclsFilter } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { CLUSTER_ID, TestCluster } from "../../test/test-cluster.ts";
import { imageFromSnapshot, snapshotRecords } from "../image/snapshot.ts";

const audit = { by: { principal: "User:admin", via: "http", address: null, software: null }, timeMs: 1 } as const;
const READ: Acl = {
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "LITERAL",
  operation: "READ",
  principal: "User:alice",
  host: "*",
  permission: "ALLOW",
};

const restored = ({ image }: TestCluster) => imageFromSnapshot(CLUSTER_ID, snapshotRecords(image), image);

test("M98 ACLs are stored once, survive a snapshot, and are audited", () => {
  const cluster = TestCluster.of(1);
  const creations = [READ, READ, { ...READ, principal: "alice" }]
    .map(aclCodes)
    .map(({ patternType, ...rest }) => ({ ...rest, resourcePatternType: patternType }));
  const { reply } = cluster.run({ type: "createAcls", request: { creations }, audit });
  expect(reply.results.map(({ errorCode }) => errorFromCode(errorCode).name)).toEqual([
    "NONE",
    "NONE",
    "INVALID_REQUEST",
  ]);
  expect(cluster.run({ type: "createAcls", request: { creations } }).records).toEqual([]);
  expect([...restored(cluster).acls.values()]).toEqual([READ]);

  const anything = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
  const filter = newDeleteAclsRequestDeleteAclsFilter({
    ...anything,
    resourceNameFilter: null,
    principalFilter: null,
    hostFilter: null,
  });
  const deleted = cluster.run({ type: "deleteAcls", request: { filters: [filter, filter] }, audit });
  expect(deleted.reply.filterResults.map(({ matchingAcls }) => matchingAcls.length)).toEqual([1, 1]);
  expect(cluster.image.acls.size).toBe(0);
  const rule = "ALLOW User:alice READ on TOPIC orders";
  expect(cluster.image.actions).toMatchObject([
    { type: "create-acls", changes: [{ before: null, after: rule }] },
    { type: "delete-acls", changes: [{ before: rule, after: null }] },
  ]);
});

test("M99 API tokens need a user with a password, are limited in number, and are deleted with their user", () => {
  const cluster = TestCluster.of(1);
  const create = (id: string, createdMs = 0) => {
    const token: ApiToken = {
      id,
      owner: "alice",
      name: "ci",
      secretHash: "hash",
      createdMs,
      expiresMs: createdMs + 10,
      scope: null,
    };
    return errorFromCode(cluster.run({ type: "alterApiToken", id, token, audit }).reply.errorCode).name;
  };
  const bytes = new Uint8Array(32);
  const alterUser = (fields: Parameters<typeof newAlterUserScramCredentialsRequest>[0]) =>
    cluster.run({
      type: "alterUserScramCredentials",
      request: newAlterUserScramCredentialsRequest(fields),
      scramKeys: () => ({ storedKey: bytes, serverKey: bytes }),
    });
  expect(create("early")).toBe("INVALID_REQUEST");
  for (const mechanism of [1, 2])
    alterUser({ upsertions: [{ name: "alice", mechanism, iterations: 4_096, salt: bytes, saltedPassword: bytes }] });
  expect(Array.from({ length: 101 }, (_, at) => create(`t${at}`)).lastIndexOf("NONE")).toBe(99);
  expect(create("after expiry", 10)).toBe("NONE");
  expect([...restored(cluster).apiTokens.keys()]).toEqual(["after expiry"]);
  expect(JSON.stringify(cluster.image.actions)).not.toContain("hash");
  alterUser({ deletions: [{ name: "alice", mechanism: 1 }] });
  expect(cluster.image.apiTokens.size).toBe(1);
  alterUser({ deletions: [{ name: "alice", mechanism: 2 }] });
  expect(cluster.image.apiTokens.size).toBe(0);
});
