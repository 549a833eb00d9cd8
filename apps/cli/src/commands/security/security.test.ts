/** Runs the commands for users, ACLs and tokens against a secured broker, and checks what the cluster then allows. */
import { aclText, NODE_PRINCIPAL } from "@vitrine/core";
import { createApiSecurity } from "@vitrine/http-api/security";
import { Admin } from "@vitrine/kafka-client";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { LoginLimiter } from "@vitrine/security";
import { afterAll, expect, test, vi } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../../../packages/connect/test/one-broker.ts";
import { nodeAccounts } from "../../../../server/src/node/security/node-accounts.ts";
import { commandRunner } from "../../../test/command-runner.ts";
import { defineSecurityCommands } from "../../definitions/security.ts";

const DAY_MS = 86_400_000;
const node = await startBroker({
  ...FEW_COORDINATORS,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:root",
});
const { broker, engine } = node;
const { clusterId } = engine;
const cluster = sharedCluster(engine);
const accounts = nodeAccounts(broker, cluster);
const admin = new Admin(cluster.engineFor({ principal: NODE_PRINCIPAL }));
await accounts.changePassword!("root", "root-password", {
  principal: "User:root",
  via: "http",
  address: null,
  software: null,
});
vi.stubEnv("VITRINE_PASSWORD", "root-password");
const security = createApiSecurity({
  requiresAuthentication: true,
  accounts,
  local: broker.access,
  secret: "the cluster secret",
  limiter: new LoginLimiter(),
  logger: () => {},
  clusterId,
  pathPrefix: "",
});
const { url, run, close } = await commandRunner(
  defineSecurityCommands,
  { cluster, security, role: "gateway", guard: { clusterId, token: null } },
  ["--user", "root"],
);
afterAll(() => close().then(() => node.stop()));
for (const name of ["orders", "payments"])
  await admin.ensureTopic({ name, partitions: 1, replicationFactor: 1, configs: {} });

const aclsOf = async (user: string) =>
  (await admin.describeAcls({ principal: `User:${user}` })).map(aclText).toSorted();
const basic = (user: string, password: string) => `Basic ${btoa(`${user}:${password}`)}`;

async function statusOf(authorization: string, path: string, init: RequestInit = {}): Promise<number> {
  const response = await fetch(url + path, { ...init, headers: { authorization } });
  await response.arrayBuffer();
  return response.status;
}

test("each option of an ACL reaches its field, and a deletion removes only the ACLs with the same options", async () => {
  await run("acls add billing --consumer -t orders -g invoices --host 10.0.0.1");
  await run("acls add billing --producer -t out- --transactional-id tx- --prefixed");
  const { rows } = await run("acls add billing --deny -o write,describe-configs -t out-secret");
  await run("acls add audit -o describe --cluster --subject orders-value --prefixed");
  expect(rows.at(-1)).toEqual(["User:billing", "DENY", "DESCRIBE_CONFIGS", "TOPIC", "out-secret", "LITERAL", "*"]);
  expect(
    (await run("acls list billing -t out-secret")).rows
      .slice(1)
      .map((row) => row[4]!)
      .toSorted(),
  ).toEqual([...Array.from({ length: 3 }, () => "out-"), ...Array.from({ length: 2 }, () => "out-secret")]);
  await run("acls check billing read -t orders --host 10.0.0.1");
  await run("acls check billing read -t orders --host 10.0.0.2", { exitCode: 4 });
  await run("acls check billing write -t out-1");
  await run("acls check billing write -t out-secret", { exitCode: 4 });

  await run("acls delete billing -o read -t orders", { exitCode: 2 });
  await run("acls delete billing -o create,describe -t out- --prefixed");
  await run("acls delete billing --deny -o describe_configs -t out-secret");
  expect(
    (await run("acls list audit")).rows
      .slice(1)
      .map((row) => row.join(" "))
      .toSorted(),
  ).toEqual([
    "User:audit ALLOW DESCRIBE CLUSTER kafka-cluster LITERAL *",
    "User:audit ALLOW DESCRIBE SUBJECT orders-value PREFIXED *",
  ]);
  await run("acls delete audit --all");
  expect(await aclsOf("audit")).toEqual([]);
  expect(await aclsOf("billing")).toEqual([
    "ALLOW User:billing DESCRIBE on TOPIC orders from 10.0.0.1",
    "ALLOW User:billing DESCRIBE on TRANSACTIONAL_ID prefixed tx-",
    "ALLOW User:billing READ on GROUP invoices from 10.0.0.1",
    "ALLOW User:billing READ on TOPIC orders from 10.0.0.1",
    "ALLOW User:billing WRITE on TOPIC prefixed out-",
    "ALLOW User:billing WRITE on TRANSACTIONAL_ID prefixed tx-",
    "DENY User:billing WRITE on TOPIC out-secret",
  ]);
});

test("a user's password, role and status change for that user only", async () => {
  await run("users add alice --role viewer --password-file INPUT", { input: "alice-password\n" });
  const created = await run("users add bob --role operator --json");
  const alice = basic("alice", "alice-password");
  const bob = basic("bob", (JSON.parse(created.lines[0]!) as { password: string }).password);
  const writes = () =>
    Promise.all([alice, bob].map((user) => statusOf(user, "/topics/orders/values", { method: "POST", body: "a" })));
  await run("users add alice", { exitCode: 1 });
  await run("users set typo --role admin", { exitCode: 2 });
  expect(await writes()).toEqual([403, 201]);
  await run("users set alice --role operator");
  await run("users disable bob");
  expect(await writes()).toEqual([201, 401]);
  const { rows } = await run("users list");
  expect(rows.filter(([name]) => name !== "billing").map((row) => [row[0], row[1], row.at(-1)])).toEqual([
    ["NAME", "ROLE", "STATUS"],
    ["alice", "operator", "enabled"],
    ["bob", "operator", "disabled"],
    ["root", "super-user", "enabled"],
  ]);
  await run("users enable bob");
  await run("users delete alice --force");
  expect(await writes()).toEqual([401, 201]);
  expect(await aclsOf("alice")).toEqual([]);
});

test("a token has the scope and the lifetime of its options, until it is revoked", async () => {
  const create = async (options: string) => `Bearer ${(await run(`tokens ${options}`)).lines[0]}`;
  const startMs = Date.now();
  const tokens = [
    await create("create reader --days 3 -o read -t ord --prefixed"),
    await create("create everything --days 5"),
    await create("page payments"),
  ];
  await run("tokens url payments --name hook --days 7 --rate 11");
  const reads = (topic: string) => Promise.all(tokens.map((token) => statusOf(token, `/topics/${topic}/records`)));
  expect([await reads("orders"), await reads("payments")]).toEqual([
    [200, 200, 403],
    [403, 200, 200],
  ]);
  const rows = (await run("tokens list")).rows.slice(1).toSorted((a, b) => a[3]!.localeCompare(b[3]!));
  const days = (time: string) => Math.round((Date.parse(time) - startMs) / DAY_MS);
  expect(rows.map(([, owner, name, expires, ...scope]) => [owner, name, days(expires!), scope.join(" ")])).toEqual([
    ["root", "reader", 3, "READ TOPIC ord*"],
    ["root", "everything", 5, "all permissions of the owner"],
    ["root", "hook", 7, "WRITE TOPIC payments (in URLs, 11 records/s)"],
  ]);
  await run(`tokens revoke ${rows[1]![0]}`);
  expect(await reads("orders")).toEqual([200, 401, 403]);
});
