import { ApiKey } from "@vitrine/protocol";
import { Authorizer } from "@vitrine/security";
import { expect, onTestFinished, test } from "vitest";
import { clusterRequest, cluster, Inbox, Opened } from "./support.ts";

test("AC3 an IPv4 ACL host matches a client of a dual-stack socket (KAFKA-13698)", async () => {
  const opened = new Opened();
  onTestFinished(() => opened.close());
  const handler = new Inbox();
  handler.auto = ({ reply }) => reply(cluster("id"));
  // An IPv6 socket that accepts IPv4 clients, as `::` does, but only on loopback.
  const { port } = await opened.listen({ handler, host: "::ffff:127.0.0.1" });
  await (await opened.client(port)).request(ApiKey.DescribeCluster, 0, clusterRequest);
  const isAllowedFrom = (host: string) => {
    const grant = { resourceType: "TOPIC", resourceName: "t", patternType: "LITERAL", operation: "READ" } as const;
    const acl = { ...grant, principal: "User:*", host, permission: "ALLOW" } as const;
    const authorizer = new Authorizer([acl], { superUsers: new Set(), allowIfNoAcl: false });
    return authorizer.allows(handler.seen[0]!.from.principal, "READ", "TOPIC", "t");
  };
  expect(["127.0.0.1", "10.0.0.1"].map(isAllowedFrom)).toEqual([true, false]);
});
