/** What a request may see, and when it must wait: its ACLs, and the hold during a start. */
import type { Identity } from "@vitrine/http-server";
import { expect, test } from "vitest";
import { serve } from "../../test/harness.ts";
import { Users } from "../../test/users.ts";
import { aclVisibility, type VisibilityCache } from "./acl-visibility.ts";
import type { ClientHold } from "./client-hold.ts";

test("each kind of state needs the permission of the Kafka request that returns it, and follows a change", () => {
  const users = new Users();
  const cache: VisibilityCache = new WeakMap();
  const [bob, carol] = ["bob", "carol"].map((name) => {
    const request = { headers: { authorization: `User ${name}` } };
    return aclVisibility(users.security.authenticate(request as never) as Identity, cache)!;
  });
  const types = ["topic", "topic-config", "records", "group", "group-config", "transaction", "subject"] as const;
  for (const [rule, visible] of Object.entries({
    "DESCRIBE TOPIC x": ["topic"],
    "DESCRIBE_CONFIGS TOPIC x": ["topic-config"],
    "READ TOPIC x": ["topic", "records"],
    "DESCRIBE GROUP x": ["group"],
    "DESCRIBE_CONFIGS GROUP x": ["group-config"],
    "DESCRIBE TRANSACTIONAL_ID x": ["transaction"],
    "DESCRIBE SUBJECT x": ["subject"],
  })) {
    users.set("bob", rule);
    expect(
      types.filter((type) => bob!()!.canSee(type, "x")),
      rule,
    ).toEqual(visible);
    expect(types.filter((type) => bob!()!.canSee(type, "y") || carol!()!.canSee(type, "x"))).toEqual([]);
  }
  const everything = ["ALL TOPIC *", "ALL GROUP *", "ALL TRANSACTIONAL_ID *"];
  users.set("bob", "DESCRIBE CLUSTER", ...everything);
  expect(bob!()).toMatchObject({ seesCluster: true, seesClusterConfig: false });
  users.set("bob", "ALL CLUSTER", ...everything.slice(1));
  expect(bob!()).toMatchObject({ seesCluster: true, seesClusterConfig: true });
  users.set("bob", "ALL CLUSTER", ...everything);
  expect(bob!()).toBeUndefined();
});

test("during a hold, only the blocked requests for data fail, and the cluster is still described", async () => {
  const hold: ClientHold = {
    waitingFor: "the declared topics",
    blocks: (topic, isWrite) => topic === null || (topic === "declared" && isWrite),
    wait: async () => false,
  };
  const { app } = await serve({ hold });
  const held: string[] = [];
  for (const [method, url] of [
    ["PUT", "/topics/declared"],
    ["GET", "/topics/declared"],
    ["PUT", "/topics/other"],
    ["GET", "/v1/topics"],
    ["GET", "/brokers"],
    ["POST", "/elections"],
  ] as const) {
    const { body } = await app.inject({ method, url, headers: { host: "localhost" } });
    if (body.includes("waiting for the declared topics")) held.push(`${method} ${url}`);
  }
  expect(held).toEqual(["PUT /topics/declared", "GET /v1/topics", "POST /elections"]);
});
