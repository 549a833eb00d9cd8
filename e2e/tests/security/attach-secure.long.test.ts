/**
 * `vitrine attach --secure` against Apache Kafka with its authorizer, and against a secured Vitrine. Two gateways serve
 * each: `shared` has a configured user with OAUTHBEARER; `bare` has none, is read-only and serves two named clusters.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SessionReply } from "@vitrine/api";
import type { ReceiveReply } from "@vitrine/api";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { type Attached, attachTo } from "../../fixtures/cluster/attached.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { AUTHORIZER_SETTINGS, jwtListener, USER } from "../../fixtures/kafka/kafka-security.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { type OidcProvider, startOidcProvider } from "../../fixtures/http/oidc-provider.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

interface Backend {
  readonly servers: string;
  readonly caFile: string;
  readonly admin: Headers;
  stop(): Promise<void>;
}

type Headers = Readonly<Record<string, string>>;

/** Short, so that the configured user's sessions expire during the tests. */
const SESSION_MS = 4_000;
const POLL = { timeout: 60_000, interval: 200 };
const SCHEMA = { schema: '"string"' };

const passwordOf = (user: string) => `${user}-secret-phrase`;
const basic = (user: string, password = passwordOf(user)) => ({
  authorization: `Basic ${btoa(`${user}:${password}`)}`,
});

async function send(base: string, headers: Headers, request: string, body?: string | object) {
  const [method, path] = request.split(" ") as [string, string];
  const response = await fetch(`${base}${path}`, {
    method,
    headers: { ...headers, ...(typeof body === "object" && { "content-type": "application/json" }) },
    body: typeof body === "object" ? JSON.stringify(body) : (body ?? null),
  });
  return { status: response.status, text: await response.text(), headers: response.headers };
}

/** Collects an event stream. `ended` resolves when the server ends it. */
async function openStream(url: string, headers: Headers) {
  const abort = new AbortController();
  const response = await fetch(url, { headers: { accept: "text/event-stream", ...headers }, signal: abort.signal });
  expect(response.status).toBe(200);
  let text = "";
  const read = async () => {
    for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) text += chunk;
  };
  return { text: () => text, ended: read().catch(() => {}), [Symbol.dispose]: () => abort.abort() };
}

async function kafkaBackend(classPath: string, { issuer }: OidcProvider): Promise<Backend> {
  const jwt = jwtListener({ issuer, jwksUrl: `${issuer}/jwks`, audience: "urn:vitrine" }, SESSION_MS);
  const settings = {
    ...AUTHORIZER_SETTINGS,
    ...jwt.settings,
    "group.initial.rebalance.delay.ms": "0",
    "offsets.topic.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
  };
  const kafka = await startKafka(classPath, { ...jwt, brokers: 1, heap: "300m", secure: true, settings });
  return { ...kafka.secure!, admin: basic(USER.name, USER.password), stop: () => kafka.stop() };
}

async function vitrineBackend(_classPath: string, provider: OidcProvider): Promise<Backend> {
  const env = {
    ...provider.env,
    VITRINE_SET_SASL_ENABLED_MECHANISMS: "SCRAM-SHA-512,OAUTHBEARER",
    VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0",
  };
  const cluster = await startCluster({ secure: true, args: ["--brokers", "1"], env });
  const { ca_file: caFile, username, password } = cluster.security;
  const stop = () => cluster.stop();
  return { servers: cluster.bootstrapServers, caFile, admin: basic(username, password), stop };
}

describeWith(kafkaJars(), "attach --secure", ({ classPath }) => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-attach-secure-"));
  let provider: OidcProvider;
  beforeAll(async () => {
    provider = await startOidcProvider(["gateway", "robot"]);
  });
  afterAll(async () => {
    await provider?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  describe.each([
    ["Apache Kafka", kafkaBackend],
    ["Vitrine", vitrineBackend],
  ])("to %s", (brokers, startBackend) => {
    let backend: Backend;
    let shared: Attached;
    let bare: Attached;
    const red = basic("red");
    const statusOf = async (...args: Parameters<typeof send>) => (await send(...args)).status;
    const untilStatus = (status: number, ...args: Parameters<typeof send>) =>
      vi.waitFor(async () => expect(await send(...args)).toMatchObject({ status }), POLL);
    const asAdmin = async (request: string, body?: string | object) => {
      const { status, text } = await send(shared.url, backend.admin, request, body);
      expect(status, `${request}: ${text}`).toBeLessThan(300);
    };
    const allow = (user: string, operation: string, type: string, prefix: string) => {
      const resource = { resource_type: type, resource_name: prefix, pattern_type: "PREFIXED" };
      return asAdmin("POST /acls", { acls: [{ principal: `User:${user}`, operation, ...resource }] });
    };
    const addUser = async (user: string) => {
      await asAdmin(`PUT /users/${user}`, { password: passwordOf(user) });
      await untilStatus(200, shared.url, basic(user), "GET /topics");
    };
    const signIn = async (base: string, user: string) => {
      const { headers } = await send(base, {}, "POST /session", { username: user, password: passwordOf(user) });
      return { cookie: headers.get("set-cookie")!.split(";")[0]!, origin: new URL(base).origin };
    };

    beforeAll(async () => {
      backend = await startBackend(classPath, provider);
      const attach = (name: string, clusters: readonly string[], lines: readonly string[]) => {
        const file = join(dir, `${name}.properties`);
        const tls = [
          "security.protocol=SASL_SSL",
          "ssl.truststore.type=PEM",
          `ssl.truststore.location=${backend.caFile}`,
        ];
        writeFileSync(file, [...tls, ...lines].join("\n"));
        const args = ["--secure", "--tls-dir", join(dir, name), "--command-config", file];
        return attachTo(clusters[0]!, [...clusters.slice(1), ...args]);
      };
      const { servers } = backend;
      [shared, bare] = await Promise.all([
        attach(
          "shared",
          [servers],
          [
            "sasl.mechanism=OAUTHBEARER",
            `sasl.oauthbearer.token.endpoint.url=${provider.tokenUrl}`,
            "sasl.oauthbearer.client.credentials.client.id=gateway",
            `sasl.oauthbearer.client.credentials.client.secret=${provider.clientSecret}`,
          ],
        ),
        attach("bare", [`one=${servers}`, `two=${servers}`, "--read-only"], ["sasl.mechanism=SCRAM-SHA-512"]),
      ]);
      await asAdmin("PUT /users/gateway", { role: "admin" });
      await allow("red", "ALL", "TOPIC", "red-");
      await allow("red", "READ", "GROUP", "red-");
      await allow("red", "DESCRIBE", "TOPIC", "listed");
      await addUser("red");
      for (const topic of ["red-orders", "listed", "payroll"]) await asAdmin(`POST /topics/${topic}/values`, topic);
      await asAdmin("PUT /groups/payroll-readers/offsets", { payroll: { 0: 0 } });
      await asAdmin("PUT /groups/red-readers/offsets", { "red-orders": { 0: 0 } });
    }, 300_000);
    afterAll(async () => {
      await Promise.all([shared?.stop(), bare?.stop()]);
      await backend?.stop();
    });

    test("callers without valid Kafka credentials get 401, and health checks need none", async () => {
      for (const { url } of [shared, bare]) {
        expect(url).toMatch(/^https:/);
        for (const headers of [{}, basic("red", "wrong"), basic("unknown"), { authorization: "Bearer a.b.c" }])
          expect(await statusOf(url, headers, "GET /topics")).toBe(401);
        expect(await statusOf(url, {}, "GET /readyz")).toBe(200);
      }
    });

    test("the cluster's ACLs decide what a user lists, reads and changes", async () => {
      for (const { url } of [shared, bare]) {
        await expect.poll(async () => (await send(url, red, "GET /topics")).text, POLL).toContain("red-orders");
        expect((await send(url, red, "GET /topics")).text).not.toContain("payroll");
        expect((await send(url, red, "GET /topics/red-orders/records?offset=earliest")).text).toContain('"value"');
        expect(await statusOf(url, red, "GET /topics/listed")).toBe(200);
        const forbidden = ["/topics/listed/records", "/topics/payroll", "/topics/missing", "/groups/payroll-readers"];
        for (const path of [...forbidden, "/groups/payroll-readers/metrics", "/acls", "/metrics"])
          expect(await statusOf(url, red, `GET ${path}`), path).toBe(403);
      }
      expect(await statusOf(shared.url, red, "POST /topics/listed/values", "x")).toBe(403);
      expect((await send(shared.url, red, "GET /topics/__consumer_offsets")).text).toContain("this user is not");
      expect(await statusOf(shared.url, red, "DELETE /topics/listed")).toBe(403);
      expect(await statusOf(shared.url, red, "PUT /topics/blue", {})).toBe(403);
    });

    test("names that do not exist yet are left to the cluster", async () => {
      expect(await statusOf(shared.url, red, "GET /topics/red-new")).toBe(404);
      expect(await statusOf(shared.url, red, "PUT /topics/red-new", { partitions: 1 })).toBe(201);
      expect(await statusOf(shared.url, red, "POST /topics/red-implicit/values", "x")).toBe(201);
      const member = { topics: ["red-orders"] };
      expect(await send(shared.url, red, "POST /groups/red-new/members", member)).toMatchObject({ status: 201 });
      expect(await statusOf(shared.url, red, "POST /groups/blue/members", member)).toBe(403);
    });

    test.each(["shared", "bare"])("cached state is shown only to users who may describe it (%s)", async (which) => {
      const { url } = which === "shared" ? shared : bare;
      for (const [view, own] of [["topics", "red-orders"] as const, ["groups", "red-readers"] as const]) {
        using ofAdmin = await openStream(`${url}/live?view=${view}`, backend.admin);
        using ofRed = await openStream(`${url}/live?view=${view}`, red);
        await expect.poll(ofAdmin.text, POLL).toContain("payroll");
        await expect.poll(ofRed.text, POLL).toContain(own);
        expect(ofRed.text()).not.toContain("payroll");
      }
      // A user's own live state has a problem list only on demand, and a group's health comes from it (PB119).
      const groups = async () => (await send(url, backend.admin, "GET /live?view=groups")).text;
      await expect.poll(groups, POLL).toContain('"stopped","Stopped: lag of 1 offset on red-orders-0');
      const metrics = async () => (await send(url, backend.admin, "GET /metrics")).text;
      await expect.poll(metrics, POLL).toMatch(/vitrine_consumer_lag_records\{group="payroll-readers"/);
      expect((await metrics()).match(/^# EOF$/gm)).toHaveLength(1);
    });

    test("a JWT acts as its subject, and only if the cluster accepts it", async () => {
      const bearer = async (audience?: string) => ({
        authorization: `Bearer ${await provider.accessToken("robot", audience)}`,
      });
      const robot = await bearer();
      await allow("robot", "READ", "TOPIC", "payroll");
      await untilStatus(200, shared.url, robot, "GET /topics/payroll/records?offset=earliest");
      expect(await statusOf(shared.url, robot, "GET /topics/red-orders")).toBe(403);
      expect(await statusOf(shared.url, await bearer("urn:other"), "GET /topics")).toBe(401);
      const unsigned = { authorization: `${robot.authorization.slice(0, -8)}AAAAAAAA` };
      expect(await statusOf(shared.url, unsigned, "GET /topics")).toBe(401);
    });

    test("a WebSocket with another token reads as a new group member, on its own connections", async () => {
      await allow("robot", "READ", "TOPIC", "listed");
      await allow("robot", "READ", "GROUP", "robot-");
      const subscribe = async () => {
        const headers = { authorization: `Bearer ${await provider.accessToken("robot")}` };
        await untilStatus(404, shared.url, headers, "GET /groups/robot-unused");
        const client = await LiveClient.open(shared.url, { headers });
        client.send({ t: "sub", id: 1, topics: ["listed"], group: "robot-readers", member: "one", commit: "manual" });
        await client.next("records", 1);
        const { text } = await send(shared.url, headers, "GET /groups/robot-readers");
        return { memberId: /"(one-[^"]+)"/.exec(text)![1], [Symbol.dispose]: () => client.terminate() };
      };
      using first = await subscribe();
      using second = await subscribe();
      expect(second.memberId).not.toBe(first.memberId);
    });

    test("a session belongs to one cluster, and read-only mode still applies", async () => {
      const session = await signIn(bare.url, "red");
      const { security } = JSON.parse((await send(bare.url, session, "GET /session")).text) as SessionReply;
      expect(security?.user).toMatchObject({ principal: "User:red", method: "session", has_password: false });
      expect(await statusOf(bare.url, session, "GET /clusters/two/topics")).toBe(401);
      const other = await signIn(`${bare.url}/clusters/two`, "red");
      expect(await statusOf(bare.url, other, "GET /clusters/two/topics")).toBe(200);
      expect((await send(bare.url, session, "POST /topics/red-orders/values", "x")).text).toContain("read-only");
    });

    test("QK1 queues use the cluster's own backend and each user's login, and read-only mode only shows them", async () => {
      // The first queue gets 503 until Kafka has created and loaded its share state topic.
      await expect.poll(() => statusOf(shared.url, backend.admin, "PUT /queues/red-jobs"), POLL).toBeLessThan(300);
      await asAdmin("PUT /queues/salaries", { topic: "payroll", dead_letter_topic: null });
      await asAdmin("POST /topics/red-jobs/values", "job");
      expect(await statusOf(shared.url, red, "POST /queues/salaries/receive")).toBe(403);
      expect(await statusOf(bare.url, red, "POST /queues/red-jobs/receive")).toBe(403);
      const { text } = await send(shared.url, red, "POST /queues/red-jobs/receive?wait=60s&lock_ms=600000");
      const job = `POST /queues/red-jobs/jobs/${(JSON.parse(text) as ReceiveReply).jobs[0]!.receipt}`;
      const isNative = brokers === "Vitrine";
      await expect
        .poll(
          async () => JSON.parse((await send(bare.url, backend.admin, "GET /queues/red-jobs")).text) as unknown,
          POLL,
        )
        .toMatchObject({ lag: 1, in_flight: isNative ? 1 : null, settings: { dead_letter_topic: "red-jobs.dead" } });
      expect(await statusOf(shared.url, backend.admin, `${job}/extend?lock_ms=600000`)).toBe(isNative ? 200 : 409);
      expect(await statusOf(shared.url, red, `${job}/accept`)).toBe(200);
      await asAdmin("DELETE /queues/red-jobs");
    });

    test("tokens and denials are not available", async () => {
      for (const request of ["GET /tokens", "GET /denials"])
        expect(await statusOf(shared.url, backend.admin, request), request).toBe(501);
      expect(await statusOf(shared.url, backend.admin, "POST /page-tokens", { topics: ["listed"] })).toBe(501);
    });

    test("subjects follow their topics, and Connect is for administrators", async () => {
      const { url, schemaRegistry, connect } = shared;
      await untilStatus(200, schemaRegistry, backend.admin, "POST /subjects/payroll-value/versions", SCHEMA);
      expect(await statusOf(schemaRegistry, red, "POST /subjects/red-orders-value/versions", SCHEMA)).toBe(200);
      expect(await statusOf(schemaRegistry, red, "GET /subjects/payroll-value/versions")).toBe(403);
      expect(await statusOf(schemaRegistry, {}, "GET /subjects")).toBe(401);
      const subjects = await send(url, red, "GET /services/schema_registry/subjects");
      expect(JSON.parse(subjects.text)).toEqual(["red-orders-value"]);
      await untilStatus(200, connect, backend.admin, "GET /connectors");
      expect(await statusOf(connect, red, "GET /connectors")).toBe(403);
    });

    test("SQL runs with the user's permissions, and an operator cannot write its commands", async () => {
      const stream = (name: string, topic: string) =>
        `CREATE STREAM ${name} (v STRING) WITH (KAFKA_TOPIC = '${topic}', VALUE_FORMAT = 'KAFKA');`;
      const copyTo = (topic: string) => `CREATE STREAM copy WITH (KAFKA_TOPIC = '${topic}') AS SELECT * FROM orders;`;
      await asAdmin("PUT /topics/red-copy");
      await asAdmin("POST /sql", stream("payroll", "payroll"));
      await untilStatus(200, shared.url, red, "POST /sql", "ASSERT TOPIC `red-copy`");
      const run = (script: string) => send(shared.url, red, "POST /sql?from=earliest", script);
      expect(await run(stream("orders", "red-orders"))).toMatchObject({ status: 200 });
      for (const script of ["SELECT * FROM payroll", "PRINT listed", copyTo("listed"), copyTo("new-topic")])
        expect(await run(script), script).toMatchObject({ status: 403 });
      const copied = await run(`${copyTo("red-copy")} SELECT * FROM copy EMIT CHANGES LIMIT 1`);
      expect(copied.text).toContain('{"V":"red-orders"}');
      await asAdmin("POST /sql", "TERMINATE ALL");

      await asAdmin("PUT /users/olga", { password: passwordOf("olga"), role: "operator" });
      await untilStatus(200, shared.url, basic("olga"), "GET /topics/payroll");
      await untilStatus(403, shared.url, basic("olga"), "GET /topics/_vitrine-sql-default_-commands");
    });

    test("removing an ACL or changing a password ends streams and sessions", async () => {
      await allow("leaver", "READ", "TOPIC", "payroll");
      await addUser("leaver");
      const session = await signIn(shared.url, "leaver");
      using records = await openStream(`${shared.url}/topics/payroll/records?offset=earliest`, session);
      using topics = await openStream(`${shared.url}/live?view=topics`, session);
      await expect.poll(records.text, POLL).toContain("event: records");
      await asAdmin("DELETE /acls?principal=User:leaver");
      await records.ended;
      await untilStatus(403, shared.url, session, "GET /topics/payroll");
      await asAdmin("PUT /users/leaver", { password: "another-secret-phrase" });
      await topics.ended;
      expect(topics.text()).toContain("credentials-revoked");
      for (const headers of [session, basic("leaver")])
        expect(await statusOf(shared.url, headers, "GET /topics")).toBe(401);
      expect(await statusOf(shared.url, basic("leaver", "another-secret-phrase"), "GET /topics")).toBe(200);
    });

    test("an unreachable cluster gives 503 and ends no session; no secret was printed", async () => {
      const session = await signIn(shared.url, "red");
      expect(shared.output()).not.toMatch(/authentication with .* failed/);
      await backend.stop();
      await untilStatus(503, shared.url, session, "GET /session");
      for (const headers of [session, red, basic("unknown")])
        expect(await statusOf(shared.url, headers, "GET /topics")).toBe(503);
      const output = shared.output() + bare.output();
      for (const secret of ["secret-phrase", provider.clientSecret, "eyJ"]) expect(output).not.toContain(secret);
    });
  });

  test("a cluster that cannot identify users is rejected", async () => {
    const file = join(dir, "plain.properties");
    writeFileSync(file, "security.protocol=SSL");
    for (const args of [[], ["--command-config", file]])
      await expect(attachTo(new URL(provider.issuer).host, ["--secure", ...args])).rejects.toThrow(
        /cannot identify the users/,
      );
  });
});
