/** Schema Registry and Kafka Connect on a secured cluster, through their own ports and through the gateway. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { SchemaRegistryClient } from "@confluentinc/schemaregistry/dist/schemaregistry-client.js";
import { AvroDeserializer, AvroSerializer } from "@confluentinc/schemaregistry/dist/serde/avro.js";
import { SerdeType } from "@confluentinc/schemaregistry/dist/serde/serde.js";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster, type UserClient, waitFor } from "../../fixtures/cluster/cluster.ts";
import { serviceClient } from "../../fixtures/http/service-client.ts";

let cluster: RunningCluster;
let admin: UserClient;
let operator: UserClient;
let reader: UserClient;

beforeAll(async () => {
  cluster = await startCluster({ secure: true, args: ["--brokers", "1"] });
  admin = cluster.as(cluster.security.username, cluster.security.password);
  operator = await cluster.createUser("operator", { role: "operator" });
  reader = await cluster.createUser("reader", {
    acls: [{ resource_type: "TOPIC", resource_name: "orders", operation: "READ" }],
  });
});
afterAll(() => cluster?.stop());

const registry = (user?: Pick<UserClient, "authorization">) =>
  serviceClient(cluster.ready.schema_registry, user?.authorization);
const connect = (user?: UserClient) => serviceClient(cluster.ready.connect, user?.authorization);
const proxied = (user: UserClient) => serviceClient(`${cluster.url}/services`, user.authorization);

const confluentClient = ({ username, password }: UserClient) =>
  new SchemaRegistryClient({
    baseURLs: [cluster.ready.schema_registry],
    basicAuthCredentials: { credentialsSource: "USER_INFO", userInfo: `${username}:${password}` },
  });

const record = (name: string, type: string) => JSON.stringify({ type: "record", name, fields: [{ name: "a", type }] });

test("both services serve only HTTPS and require credentials, except for Connect's health check", async () => {
  const [subjects, connectors] = await Promise.all([registry()("GET /subjects"), connect()("GET /connectors")]);
  expect([subjects.body, connectors.body]).toMatchObject([{ error_code: 40101 }, { error_code: 401 }]);
  for (const { status, headers } of [subjects, connectors])
    expect([status, headers.get("www-authenticate")]).toEqual([401, expect.stringMatching(/^Basic /)]);
  for (const authorization of [cluster.as("reader", "wrong").authorization, `Bearer ${cluster.ready.token}`])
    expect((await registry({ authorization })("GET /subjects")).status).toBe(401);
  expect([200, 503]).toContain((await connect()("GET /health")).status);
  expect((await fetch(cluster.ready.schema_registry.replace("https:", "http:"))).status).toBe(400);
});

test("Confluent's client deserializes with READ on the topic, including references, and sees nothing else", async () => {
  const writer = confluentClient(operator);
  await writer.register("address", { schema: record("Address", "string") });
  const references = [{ name: "Address", subject: "address", version: 1 }];
  await writer.register("orders-value", { schema: record("Order", "Address"), references });
  const payrollId = await writer.register("payroll-value", { schema: record("Salary", "long") });
  const order = { a: { a: "Main Street" } };
  const bytes = await new AvroSerializer(writer, SerdeType.VALUE, { useLatestVersion: true }).serialize(
    "orders",
    order,
  );

  const client = confluentClient(reader);
  expect(await new AvroDeserializer(client, SerdeType.VALUE, {}).deserialize("orders", bytes)).toEqual(order);
  expect(await client.getAllSubjects()).toEqual(["orders-value"]);
  const forbidden = { status: 403, errorCode: 40301 };
  await expect(client.getBySubjectAndId("orders-value", payrollId)).rejects.toMatchObject(forbidden);
  await expect(client.register("orders-value", { schema: '"int"' })).rejects.toMatchObject(forbidden);
  expect((await proxied(reader)("GET /schema_registry/subjects")).body).toEqual(["orders-value"]);
  await expect
    .poll(async () => (await cluster.json<{ data: unknown[] }>("/denials")).data, { timeout: 30_000 })
    .toContainEqual(
      expect.objectContaining({ principal: "User:reader", resource_name: "payroll-value", request: "Schema Registry" }),
    );
});

test("a token is limited to its scope, and stops working when it is revoked", async () => {
  const tokens = serviceClient(cluster.url, operator.authorization);
  await registry(operator)("POST /subjects/stock-value/versions", { schema: '"int"' });
  const scope = [{ resource_type: "TOPIC", resource_name: "stock", operation: "READ" }];
  const { id, token } = (await tokens("POST /tokens", { name: "stock", scope })).body as { id: string; token: string };
  const limited = registry({ authorization: `Bearer ${token}` });
  expect((await limited("GET /subjects")).body).toEqual(["stock-value"]);
  await tokens(`DELETE /tokens/${id}`);
  await waitFor(async () => (await limited("GET /subjects")).status === 401, { what: "the token to be rejected" });
});

test("only administrators manage connectors, also through the gateway and the config topic", async () => {
  expect((await connect(operator)("GET /connectors")).status).toBe(403);
  expect((await proxied(operator)("GET /connect/connectors")).status).toBe(403);
  expect((await proxied(admin)("GET /connect/connectors")).status).toBe(200);
  for (const topic of ["connect-configs", "connect-offsets", "connect-status"])
    expect((await operator.fetch(`/topics/${topic}/values`, { method: "POST", body: "{}" })).status).toBe(403);
});

test("a wildcard ACL does not cover the services' own topics", async () => {
  const billing = await cluster.createUser("billing", {
    acls: [{ resource_type: "TOPIC", resource_name: "*", operation: "ALL" }],
  });
  const write = (topic: string) => billing.fetch(`/topics/${topic}/values`, { method: "POST", body: "{}" });
  await billing.fetch("/topics/invoices", { method: "PUT" });
  expect((await write("invoices")).ok).toBe(true);
  for (const topic of ["connect-configs", "_schemas"])
    for (const response of [await write(topic), await billing.fetch(`/topics/${topic}/records`)])
      expect([response.status, await response.text()]).toEqual([403, expect.stringContaining("reserved")]);
  expect(await (await billing.fetch("/topics")).text()).not.toMatch(/connect-configs|_schemas/);
});

test("with an authorizer but no HTTP authentication, the services apply the ACLs of User:ANONYMOUS", async () => {
  await using open = await startCluster({
    args: ["--brokers", "1"],
    env: {
      VITRINE_SET_AUTHORIZER_CLASS_NAME: "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      VITRINE_SET_ALLOW_EVERYONE_IF_NO_ACL_FOUND: "true",
    },
  });
  const [subjects, connectors] = [serviceClient(open.ready.schema_registry), serviceClient(open.ready.connect)];
  expect((await subjects("POST /subjects/payroll-value/versions", { schema: '"int"' })).status).toBe(200);
  expect((await connectors("GET /connectors")).status).toBe(200);
  const acls = [
    { principal: "User:owner", resource_type: "TOPIC", resource_name: "payroll", operation: "ALL" },
    { principal: "User:owner", resource_type: "CLUSTER", resource_name: "kafka-cluster", operation: "ALTER" },
  ];
  expect((await serviceClient(open.url)("POST /acls", { acls })).status).toBe(201);
  await waitFor(async () => (await subjects("GET /subjects")).text.trim() === "[]", { what: "the subject's ACL" });
  await waitFor(async () => (await connectors("GET /connectors")).status === 403, { what: "the cluster's ACL" });
});

test("a converter uses the cluster's registry without settings, and secrets stay out of responses and logs", async () => {
  const created = await connect(admin)("PUT /connectors/users/config", {
    "connector.class": "DatagenConnector",
    "kafka.topic": "users",
    quickstart: "users",
    iterations: "1",
    "value.converter": "AvroConverter",
    "confluent.topic.ssl.key.password": "s3cr3t-value",
  });
  expect(created.body).toMatchObject({ config: { "confluent.topic.ssl.key.password": "[hidden]" } });
  await waitFor(async () => (await registry(admin)("GET /subjects/users-value/versions")).status === 200, {
    what: "the converter to register its schema",
  });
  const logs = join(cluster.dataDir, "logs");
  const texts = readdirSync(logs).map((name) => readFileSync(join(logs, name), "utf8"));
  const { text } = await connect(admin)("GET /connectors?expand=info&expand=status");
  for (const secret of ["s3cr3t-value", admin.password, reader.password])
    expect([text, ...texts].join()).not.toContain(secret);
});
