/** What surrounds the rules: the authorizer's settings and state, the log of denials, and errors in a rule. */
import { aclText, ANONYMOUS, NODE_PRINCIPAL, SERVICE_RESOURCES } from "@vitrine/core";
import { DEAD_LETTER_TOPIC } from "@vitrine/metadata";
import { ApiKey, newProduceRequest, newProduceRequestTopicProduceData } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { serveAuthorized } from "../../src/authorization/authorize.ts";
import { authorizerSettings, authorizerSettingsError } from "../../src/authorization/authorizer-settings.ts";
import { unsentResponseTo } from "../../src/observability/response-errors.ts";
import { acl, ALICE } from "../secured-cluster.ts";
import { authorize, imageWith, nodeWith } from "./harness.ts";

const OPEN = { "authorizer.class.name": " " };
const STANDARD = { "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer" };
const propertiesOf = (settings: Record<string, string>) => new Map(Object.entries({ ...STANDARD, ...settings }));

test("AC16 an authorizer reserves the services' resources without being told to", () => {
  const properties = propertiesOf({
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  });
  expect(authorizerSettings(properties).reserved).toEqual(
    expect.arrayContaining(
      ["_vitrine-sql-*", "connect-configs", "_schemas"].map((resourceName) => ({
        resourceType: "TOPIC",
        resourceName,
      })),
    ),
  );
});

test("settings are read without their spaces and empty items", () => {
  expect(authorizerSettings(new Map())).toEqual({ superUsers: new Set(), allowIfNoAcl: false });
  const properties = propertiesOf({
    "super.users": "User:CN=a,O=b ; ;User:c",
    "allow.everyone.if.no.acl.found": " TRUE ",
    "vitrine.admin.resources": "topic:a, GROUP:b:c*,,TRANSACTIONAL_ID:long",
    "vitrine.oidc.admin.groups": "ops",
  });
  expect(authorizerSettingsError(properties)).toBeNull();
  expect(authorizerSettings(properties)).toEqual({
    superUsers: new Set(["User:CN=a,O=b", "User:c"]),
    allowIfNoAcl: true,
    reserved: [
      ...SERVICE_RESOURCES.map(() => expect.anything()),
      { resourceType: "TOPIC", resourceName: "a" },
      { resourceType: "GROUP", resourceName: "b:c*" },
      { resourceType: "TRANSACTIONAL_ID", resourceName: "long" },
    ],
    groupRoles: new Map([["ops", "admin"]]),
  });
});

test.each(["orders", "CLUSTER:a", "TOPIC:", "TOPIC:*", "TOPIC:a**", "-TOPIC:a"])("%s cannot be reserved", (entry) => {
  const settings = { "vitrine.admin.resources": `GROUP:g,${entry}` };
  expect(authorizerSettingsError(propertiesOf(settings))).toContain(entry);
  expect(authorizerSettingsError(propertiesOf({ ...settings, ...OPEN }))).toBeNull();
});

test("a node warns if anonymous clients are super users (BA10)", () => {
  const risky = { "super.users": "User:ANONYMOUS" };
  const nodes = [risky, {}, { ...risky, ...OPEN }].map((settings) => nodeWith(imageWith([]), settings));
  for (const { control } of nodes) control.warnAboutSettings();
  expect(nodes.map(({ lines }) => lines)).toEqual([[{ level: "warn" }], [], []]);
});

test("only a node without a token scope is exempt from checks", () => {
  const [{ control }, { control: open }] = [nodeWith(imageWith([])), nodeWith(imageWith([]), OPEN)];
  expect([control.ownPrincipal, open.ownPrincipal]).toEqual([NODE_PRINCIPAL, ANONYMOUS]);
  expect([control.of(NODE_PRINCIPAL, 0), open.of(ALICE, 0)]).toEqual([null, null]);
  expect(control.of({ ...NODE_PRINCIPAL, scope: [] }, 0)!.allows("READ", "TOPIC", "a")).toBe(false);
});

test("a waiting fetch is checked again only when ACLs or user states change (BA5)", () => {
  const node = nodeWith(imageWith([]));
  const access = node.control.of(ALICE, ApiKey.Fetch)!;
  const mayReadAfter = (change: Partial<typeof node.image>) => {
    node.image = { ...node.image, ...change };
    return access.checkTopicRead("a");
  };
  expect([mayReadAfter({}), mayReadAfter({})]).toEqual([false, false]);
  expect(node.control.denials.list()).toMatchObject([{ count: 1, request: "Fetch" }]);
  expect(mayReadAfter(imageWith(["READ TOPIC a"]))).toBe(true);
  for (const status of ["disabled", "enabled"]) {
    const { configs } = imageWith([], { "broker:user-states": { alice: JSON.stringify({ status }) } });
    expect(mayReadAfter({ configs })).toBe(status === "enabled");
  }
});

test.each([
  ["GROUP", "q.redrive", ["READ GROUP q"], null, true],
  ["GROUP", "q.redrive.lock", ["READ GROUP q"], null, true],
  ["GROUP", "q.redrive", [], null, false],
  ["GROUP", ".redriveq", ["READ GROUP q"], null, false],
  ["GROUP", "plain.redrive", ["READ GROUP plain"], null, false],
  ["TOPIC", "q.redrive", ["READ TOPIC q"], null, false],
  ["GROUP", "q.redrive", ["READ GROUP q.redrive"], null, true],
  ["GROUP", "q.redrive", ["READ GROUP q", "DENY READ GROUP q.redrive"], null, false],
  ["GROUP", "q.redrive", ["READ GROUP q", "DENY READ GROUP q.redrive"], "READ GROUP q", false],
  ["GROUP", "q.redrive", ["READ GROUP *"], "READ GROUP q", true],
  ["GROUP", "q.redrive", ["READ GROUP *"], "READ GROUP plain", false],
] as const)("a queue's ACLs cover its redrives: %s %s, %j, scope %s (BA15)", (type, name, acls, scope, isAllowed) => {
  const { control } = nodeWith(imageWith(acls, { "group:q": { [DEAD_LETTER_TOPIC]: "dead" } }));
  const principal = scope === null ? ALICE : { ...ALICE, scope: [acl(scope)] };
  expect(control.of(principal, 0)!.allows("READ", type, name)).toBe(isAllowed);
  expect(control.queueOfHiddenGroup("q")).toBeNull();
});

test("a request records at most 20 denials (BA4)", () => {
  const groupsNames = Array.from({ length: 21 }, (_, at) => `g${at}`);
  expect(authorize("DeleteGroups", { groupsNames }, []).denials).toHaveLength(20);
});

test("a repeated denial is logged at each power of ten, with the ACL that decided", () => {
  const { control, lines } = nodeWith(imageWith(["DENY READ TOPIC a"]));
  for (let at = 0; at < 110; at++) control.of(ALICE, ApiKey.Fetch)!.checkTopicRead("a");
  const line = { level: "info", host: ALICE.host, request: "Fetch", rule: aclText(acl("DENY READ TOPIC a")) };
  expect(lines).toEqual([1, 10, 100].map((count) => ({ ...line, count })));
});

test("denials beyond 100 in 10 s are counted in the next line (BA4)", () => {
  const node = nodeWith(imageWith([]));
  for (const [at, nowMs] of [...Array<number>(101).fill(0), 9_999, 10_000, 10_000].entries()) {
    node.nowMs = nowMs;
    node.control.of(ALICE, ApiKey.Fetch)!.checkTopicRead(`t${at}`);
  }
  const line = { level: "info", host: ALICE.host, request: "Fetch", rule: "no-acl", count: 1 };
  expect(node.lines.slice(99)).toEqual([line, { ...line, suppressed: 2 }, line]);
});

function serve(apiKey: number, body: unknown, handled: object | null | "close", isClient = true) {
  const { runtime, control, image, errors } = nodeWith(imageWith(["WRITE TOPIC mine"]));
  const listener = isClient ? "client" : "local";
  const context = { access: control.of(ALICE, apiKey)!, image, version: 9, listener } as const;
  const events: unknown[] = [];
  const note = (event: unknown) => void events.push(event);
  serveAuthorized(runtime, { apiKey, body }, context, note, (_, respond) => {
    note("served");
    respond(handled);
  });
  return { events, errorCount: errors.length };
}

test("a missing or failing rule closes the connection", () => {
  expect(serve(999, {}, {})).toEqual({ events: ["close"], errorCount: 0 });
  expect(serve(ApiKey.Produce, null, {})).toEqual({ events: ["close"], errorCount: 1 });
  expect(serve(ApiKey.ListGroups, {}, {})).toEqual({ events: ["served", "close"], errorCount: 1 });
  expect(serve(ApiKey.ListGroups, {}, "close")).toEqual({ events: ["served", "close"], errorCount: 0 });
});

test.each([
  ["mine", true, null],
  ["other", true, "close"],
  ["other", false, null],
])("a write with acks=0 closes a client's connection only if it is denied (BA3, %#)", (name, isClient, response) => {
  const body = newProduceRequest({ acks: 0, topicData: [newProduceRequestTopicProduceData({ name })] });
  expect(serve(ApiKey.Produce, body, null, isClient)).toEqual({ events: ["served", response], errorCount: 0 });
  expect([unsentResponseTo(body)]).toMatchObject([name === "mine" ? undefined : { responses: [{ name }] }]);
});
