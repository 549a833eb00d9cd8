import type { Acl, AclOperation, AclResourceType, Principal } from "@vitrine/core";
import { UNSECURED } from "@vitrine/http-server";
import { Authorizer, permissionsOf } from "@vitrine/security";
import { beforeAll, expect, test } from "vitest";
import { MemoryRegistry } from "../../test/memory-registry.ts";
import { createRegistryServer } from "./server.ts";

const registry = new MemoryRegistry();
const denied: string[] = [];
let caller = UNSECURED;
const app = createRegistryServer({
  registry,
  clusterId: "cluster",
  access: {},
  security: { authenticate: () => caller },
});

/** Each rule is like `READ TOPIC orders`; `!` in front denies, and `*` behind a name makes it a prefix. */
function as(...rules: string[]) {
  const acls = rules.map((rule): Acl => {
    const [operation, resourceType, name] = rule.replace("!", "").split(" ") as [AclOperation, AclResourceType, string];
    const isPrefix = /.\*$/.test(name);
    return {
      principal: "User:u",
      host: "*",
      permission: rule.startsWith("!") ? "DENY" : "ALLOW",
      operation,
      resourceType,
      resourceName: isPrefix ? name.slice(0, -1) : name,
      patternType: isPrefix ? "PREFIXED" : "LITERAL",
    };
  });
  const principal: Principal = { type: "User", name: "u" };
  const authorizer = new Authorizer(acls, { superUsers: new Set(), allowIfNoAcl: false });
  const permissions = permissionsOf(
    principal,
    () => authorizer,
    ({ resourceName }) => denied.push(resourceName),
  );
  const send = (request: string, body?: object) => {
    const [method, url] = request.split(" ") as ["GET", string];
    caller = { ...UNSECURED, principal, permissions };
    const headers = { "confluent-accept-unknown-properties": "true" };
    return app.inject({ method, url, headers, ...(body && { body: JSON.stringify(body) }) });
  };
  return {
    send,
    status: async (request: string, body?: object) => (await send(request, body)).statusCode,
    json: async <Body>(request: string, body?: object) => (await send(request, body)).json<Body>(),
  };
}

const avro = (name: string, ...uses: (readonly [type: string, subject: string])[]) => ({
  schema: JSON.stringify({ type: "record", name, fields: uses.map(([type], at) => ({ name: `f${at}`, type })) }),
  references: uses.map(([type, subject]) => ({ name: type, subject, version: 1 })),
});

const SCHEMAS = {
  country: avro("Country"),
  address: avro("Address", ["Country", "country"]),
  "orders-value": avro("Order", ["Address", "address"]),
  "payroll-value": avro("Salary", ["Country", "country"]),
  "shop.Click": avro("shop.Click"),
  "orders-shop.Refund": avro("shop.Refund"),
  "orders-eu-shop.Tax": avro("shop.Tax"),
  "shop.Outer.Inner": {
    schemaType: "PROTOBUF",
    schema: 'syntax = "proto3"; package shop; message Outer { message Inner {} }',
  },
  "orders-Gift card": { schemaType: "JSON", schema: '{"title":"Gift card"}' },
  "orders-notes": avro("Notes"),
  ":.test:payroll-value": avro("Draft"),
};
const ids = new Map<string, { id: number; guid: string }>();
const admin = as("ALL SUBJECT *");
const reader = as("READ TOPIC orders");

beforeAll(async () => {
  for (const [subject, schema] of Object.entries(SCHEMAS))
    ids.set(subject, await admin.json(`POST /subjects/${encodeURIComponent(subject)}/versions`, schema));
  await admin.send("PUT /config/address", { compatibility: "NONE" });
  await admin.send("POST /subjects/address/versions", avro("Private"));
  await admin.send("PUT /config/orders-key", { alias: "payroll-value" });
  await admin.send("PUT /config/salaries", { alias: "orders-value" });
});

test("SR70: every route declares a permission, and a caller without ACLs learns of no subject", async () => {
  const served: string[] = [];
  const values = { subject: "payroll-value", version: "1", context: ".test", ...ids.get("payroll-value")! };
  for (const { method, url, config } of app.routes.filter((route) => route.method !== "HEAD")) {
    expect(config.permission).toHaveProperty("checkedBy");
    const path = url.replaceAll(/:(\w+)/g, (_, name: keyof typeof values) => String(values[name]));
    const { statusCode, body } = await as().send(`${method} ${path}`);
    if (statusCode === 403) expect(body).toContain('"error_code":40301');
    else served.push(`${method} ${url}`);
    if (!url.includes(":subject")) expect(body).not.toMatch(/payroll|Salary|\.test/);
  }
  expect(served.join(", ")).toBe(
    "GET /, POST /, GET /subjects, GET /schemas, GET /schemas/types, GET /config, GET /mode, GET /contexts, " +
      "GET /v1/metadata/id, GET /v1/metadata/deployment, GET /v1/metadata/version",
  );
});

test.each([
  ["WRITE", "POST /subjects/own-value/versions", avro("Own")],
  ["DESCRIBE", "POST /subjects/own-value", avro("Own")],
  ["DESCRIBE", "POST /compatibility/subjects/own-value/versions/latest", avro("Own")],
  ["ALTER_CONFIGS", "PUT /config/own-value", { compatibility: "FULL" }],
  ["ALTER_CONFIGS", "PUT /mode/own-value", { mode: "READWRITE" }],
  ["DELETE", "DELETE /subjects/own-value", undefined],
])("SR70: %s on the topic allows %s", async (operation, request, body) => {
  expect(await as("ALL TOPIC own", `!${operation} SUBJECT own-value`).status(request, body)).toBe(403);
  expect(await as(`${operation} TOPIC own`).status(request, body)).toBe(200);
});

test("SR70: forcing a registration needs ALTER_CONFIGS too", async () => {
  const request = "POST /subjects/forced-value/versions?force=true";
  expect(await as("WRITE TOPIC forced").status(request, avro("Forced"))).toBe(403);
  expect(await as("ALL TOPIC forced").status(request, avro("Forced"))).toBe(200);
});

test.each([
  ["PUT /config", { compatibility: "BACKWARD" }],
  ["PUT /config/:.:", { compatibility: "BACKWARD" }],
  ["PUT /config/:.__GLOBAL:", { compatibility: "BACKWARD" }],
  ["PUT /contexts/.test/mode", { mode: "READWRITE" }],
  ["PUT /mode/imported", { mode: "import" }],
])("SR71: %s needs all subjects", async (request, body) => {
  expect(await as("ALL SUBJECT :*", "ALL SUBJECT imported", "ALL TOPIC *").status(request, body)).toBe(403);
  expect(await as("ALL SUBJECT *", "!ALL SUBJECT other").status(request, body)).toBe(403);
  expect(await as("ALTER_CONFIGS SUBJECT *").status(request, body)).toBe(200);
});

test.each([
  "/subjects/orders-key/versions/1",
  "/subjects/orders-key/versions",
  "/subjects/salaries/versions/1",
  "/subjects/:.:payroll-value/versions/1",
  "/subjects/%70ayroll-value/versions/1/schema",
  "/contexts/.test/subjects/payroll-value/versions/1",
  "/contexts/.other/subjects/:.:payroll-value/versions/latest",
  "/contexts/.test/schemas/ids/1",
  "/schemas/ids/1?subject=:.test:orders-value",
  "/subjects/missing/versions/1",
])("SR72: %s does not bypass the check", async (path) => {
  expect(await reader.status(`GET ${path}`)).toBe(403);
});

test("SR72: an alias needs its target, and a context is part of the name", async () => {
  const owner = as("ALL TOPIC orders");
  expect(await owner.status("DELETE /subjects/orders-key")).toBe(403);
  expect(await owner.status("PUT /config/orders-value", { alias: "payroll-value" })).toBe(403);
  expect(await as("ALL SUBJECT payroll-value").status("GET /contexts/.test/subjects/payroll-value/versions")).toBe(403);
  expect(await as("READ SUBJECT :.test:*").status("GET /contexts/.test/subjects/payroll-value/versions")).toBe(200);
});

async function readable(user: ReturnType<typeof as>): Promise<string[]> {
  const subjects: string[] = [];
  for (const [subject, { id, guid }] of ids) {
    const name = encodeURIComponent(subject);
    const status = await user.status(`GET /schemas/ids/${id}?subject=${name}`);
    expect(await user.status(`GET /schemas/guids/${guid}`)).toBe(status);
    expect(await user.status(`GET /subjects/${name}/versions/1`)).toBe(subject.startsWith("shop.") ? 403 : status);
    if (status === 200) subjects.push(subject);
  }
  return subjects;
}

test("SR73, SR74: a consumer reads the schemas that its topic may use, with their references", async () => {
  const anyTopic = ["shop.Click", "shop.Outer.Inner"];
  expect(new Set(await readable(reader))).toEqual(
    new Set(["country", "address", "orders-value", "orders-shop.Refund", "orders-Gift card", ...anyTopic]),
  );
  expect(await readable(as("READ TOPIC other"))).toEqual(anyTopic);
  expect(await readable(as("READ TOPIC other", "!ALL SUBJECT shop.*"))).toEqual([]);
  expect(await readable(as("DESCRIBE TOPIC other"))).toEqual([]);
  for (const path of ["versions/2", "versions/latest", "versions"])
    expect(await reader.status(`GET /subjects/address/${path}`)).toBe(403);
});

test("SR73, SR74: a subject named after its record is readable by name only as a reference", async () => {
  await admin.send("POST /subjects/lib.Money/versions", avro("lib.Money"));
  const payment = avro("lib.Payment", ["lib.Money", "lib.Money"]);
  expect(await reader.status("GET /subjects/lib.Money/versions/1")).toBe(403);
  expect(await as("ALL TOPIC mine").status("POST /subjects/mine-key/versions", payment)).toBe(403);
  await admin.send("POST /subjects/lib.Payment/versions", payment);
  expect(await reader.status("GET /subjects/lib.Money/versions/1")).toBe(200);
});

test("SR73: a denial by id is recorded once, and its response names no subject", async () => {
  denied.length = 0;
  const { body } = await reader.send(`GET /schemas/ids/${ids.get("payroll-value")!.id}`);
  expect([body.includes("payroll"), denied]).toEqual([false, ["payroll-value"]]);
});

test.each(["subjects/mine-value/versions", "compatibility/subjects/mine-value/versions"])(
  "SR75: a schema sent to %s may refer only to what the caller can read",
  async (path) => {
    const writer = as("WRITE TOPIC mine", "READ TOPIC orders");
    expect(await writer.status(`POST /${path}`, avro("Mine", ["Salary", "payroll-value"]))).toBe(403);
    expect(await writer.status(`POST /${path}`, avro("Mine", ["Address", "address"]))).toBe(200);
  },
);

test("SR76: lists have only the caller's subjects", async () => {
  const user = as("READ TOPIC orders", "DESCRIBE SUBJECT country", "DESCRIBE SUBJECT address");
  expect(await user.json("GET /subjects?offset=1")).toEqual(["country", "orders-value"]);
  expect(JSON.stringify(await user.json("GET /schemas?aliases=true"))).not.toMatch(/payroll|salaries|Click/);
  expect(await user.json("GET /subjects/country/versions/1/referencedby")).toEqual([ids.get("address")!.id]);
  expect(await reader.json(`GET /schemas/ids/${ids.get("country")!.id}/subjects`)).toEqual([]);
  expect(await user.json("GET /contexts")).toEqual(["."]);
  expect(await as("READ SUBJECT :.test:*").json("GET /contexts")).toEqual([".", ".test"]);
});
