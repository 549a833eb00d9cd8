import type { AclRow, SessionUser } from "@vitrine/api";
import { afterEach, expect, test } from "vitest";
import { allowsOf } from "../../access/evaluate.ts";
import { ADMINISTRATOR, denialReason, onGroup, onTopic, onTopicOrCluster } from "../../access/permission.ts";
import { sessionStore } from "../../access/session.ts";
import { curl } from "../../rest/curl.ts";
import { kafkaDeleteGroup } from "../../rest/kafka-tools.ts";
import { filterAcls } from "./acl-filter.ts";
import { grantText } from "./acl-text.ts";
import { blankGrantForm, type GrantForm, grantFormError, grantsOf } from "./grant-form.ts";

function acl(fields: Partial<AclRow>): AclRow {
  const resource = { resource_type: "TOPIC", resource_name: "orders", pattern_type: "LITERAL" } as const;
  return { principal: "User:billing", ...resource, operation: "READ", permission: "ALLOW", host: "*", ...fields };
}

function user(fields: Partial<SessionUser>): SessionUser {
  const session = { host: "10.0.0.1", method: "session", expires_ms: null, has_password: true } as const;
  const rules = { role: null, super_user: false, allow_if_no_acl: false, acls: [], scope: null };
  return { principal: "User:billing", ...session, ...rules, ...fields };
}

afterEach(() => sessionStore.setState({ security: null }));

test("a denial names the first missing permission", () => {
  const prefix = acl({ resource_name: "pay-", pattern_type: "PREFIXED", operation: "ALL" });
  const denied = acl({ resource_name: "pay-secret", operation: "WRITE", permission: "DENY", host: "10.0.0.1" });
  const create = acl({ resource_type: "CLUSTER", resource_name: "kafka-cluster", operation: "CREATE" });
  const allows = allowsOf(user({ acls: [acl({}), prefix, denied, create] }));
  expect(denialReason(allows, undefined)).toBeNull();
  expect(denialReason(allows, [onTopic("DESCRIBE", "orders"), onTopic("WRITE", null)])).toBeNull();
  expect(denialReason(allows, onTopicOrCluster("CREATE", "new"))).toBeNull();
  expect(denialReason(allows, [onTopic("WRITE", "pay-1"), onTopic("WRITE", "pay-secret")])).toBe(
    "Requires WRITE on topic pay-secret.",
  );
  expect(denialReason(allows, onGroup("READ", null))).toBe("Requires READ on a group.");
  expect(denialReason(allows, ADMINISTRATOR)).toBe("Requires an administrator (ALTER on the cluster).");
});

test("commands on a secured cluster take secrets from the environment and quote the user name", () => {
  const signIn = (fields: Partial<SessionUser>) =>
    sessionStore.setState({ security: { sign_in: ["password", "oidc"], user: user(fields) } });
  const kill = () => curl({ method: "POST", path: "/brokers/1/kill", token: true }, "https://h");
  signIn({ principal: "User:o'$(x)" });
  expect(kill()).toBe(
    `curl -X POST --cacert "$VITRINE_CA_FILE" -u 'o'\\''$(x)':"$VITRINE_PASSWORD" https://h/brokers/1/kill`,
  );
  expect(kafkaDeleteGroup("h:1", "g")).toContain("--bootstrap-server h:1 --command-config client.properties --delete");
  signIn({ has_password: false });
  expect(kill()).toContain('-H "Authorization: Bearer $VITRINE_TOKEN"');
});

test("the ACL form produces only valid grants", () => {
  const texts = (form: Partial<GrantForm>) => grantsOf({ ...blankGrantForm, ...form }).map(grantText);
  expect(texts({ name: "pay-", pattern: "PREFIXED", clientResource: "*" })).toEqual([
    "READ on topics starting with pay-",
    "DESCRIBE on topics starting with pay-",
    "READ on all groups",
  ]);
  expect(texts({ kind: "producer", name: "t", clientResource: "x" })).toContain("WRITE on transactional ID x");
  expect(texts({ kind: "custom", type: "CLUSTER", name: "t", operations: ["READ", "ALTER"] })).toEqual([
    "ALTER on the cluster",
  ]);
  expect(grantFormError({ ...blankGrantForm, kind: "custom", name: "t" })).toBe("Select at least one operation.");
});

test("a search for a topic finds the prefix ACLs that cover it", () => {
  const acls = [acl({ resource_name: "ord", pattern_type: "PREFIXED" }), acl({ resource_name: "ord" }), acl({})];
  expect(filterAcls(acls, { text: "orders", user: "billing", type: "", permission: "" })).toEqual([acls[0], acls[2]]);
});
