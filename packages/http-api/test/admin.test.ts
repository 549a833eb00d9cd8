import { mkdtempSync, mkdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ProcessRow, ProcessAction } from "@vitrine/api";
import { beforeAll, expect, test } from "vitest";
import type { OpenApi } from "../src/docs/openapi-document.ts";
import type { ProcessCommand, ProcessControl } from "@vitrine/operations";
import { type Harness, TOKEN, serve } from "./harness.ts";

/** A server without topics, for the tests that change nothing. */
let empty: Harness;
beforeAll(async () => {
  empty = await serve();
});

test("a topic can be created, verified, described, expanded and deleted, and a conflicting PUT is rejected", async () => {
  const h = await serve();
  expect((await h.send("PUT", "/topics/a")).status).toBe(201);
  expect((await h.send("PUT", "/topics/a")).status).toBe(200);
  expect(
    (await h.send("PUT", "/topics/b", { partitions: 6, replication: 3, config: { "retention.ms": "1" } })).status,
  ).toBe(201);
  expect((await h.send("PUT", "/topics/b", { partitions: 6 })).status).toBe(200);
  expect(await h.send("PUT", "/topics/b", { partitions: 5 })).toMatchObject({
    status: 409,
    json: { detail: "b already exists with different settings: it has 6 partitions, not 5" },
  });
  expect((await h.send("GET", "/topics/b")).json).toMatchObject({
    name: "b",
    config: { "retention.ms": "1" },
    partitions: [{ partition: 0, leader: 1, high_watermark: 0 }, {}, {}, {}, {}, {}],
  });
  expect((await h.send("PATCH", "/topics/b", { partitions: 12 })).json["partitions"]).toHaveLength(12);
  expect(await h.send("PATCH", "/topics/b", { partitions: 2 })).toMatchObject({
    status: 422,
    json: { kafka_error: "INVALID_PARTITIONS" },
  });
  expect((await h.send("DELETE", "/topics/b")).status).toBe(204);
  expect((await h.send("DELETE", "/topics/b")).status).toBe(404);
  expect((await h.send("DELETE", "/topics/b?missing_ok=1")).status).toBe(204);
});

test("PUT compares effective topic settings, and a conflict reports both values", async () => {
  const h = await serve();
  await h.send("PUT", "/topics/a", { config: { "cleanup.policy": "compact,delete" } });
  const same = { "min.insync.replicas": " 2 ", "cleanup.policy": "delete, compact", "retention.ms": "+604800000" };
  const ensured = await h.send("PUT", "/topics/a", { partitions: -1, replication: -1, config: same });
  expect(ensured).toMatchObject({ status: 200, json: { config: { "cleanup.policy": "compact,delete" } } });
  const other = { "min.insync.replicas": "1", "cleanup.policy": "delete" };
  expect(await h.send("PUT", "/topics/a", { replication: 1, config: other })).toMatchObject({
    status: 409,
    json: {
      detail:
        'a already exists with different settings: its replication factor is 3, not 1, its min.insync.replicas is "2" (the default), not "1", its cleanup.policy is "compact,delete", not "delete"',
    },
  });
  expect(await h.send("PUT", "/topics/a", { config: { "retension.ms": "1" } })).toMatchObject({
    status: 422,
    json: { kafka_error: "INVALID_CONFIG", hint: "did you mean retention.ms?" },
  });
  for (const count of [{ partitions: 0 }, { replication: 0 }, { partitions: -2 }])
    expect((await h.send("PUT", "/topics/a", count)).status).toBe(422);
});

test.each([
  ["PUT", "/topics/a%20b", undefined, 422, "INVALID_TOPIC_EXCEPTION"],
  ["PUT", `/topics/${"a".repeat(250)}`, undefined, 422, "INVALID_TOPIC_EXCEPTION"],
  ["PUT", "/topics/c", { replication: 4 }, 422, "INVALID_REPLICATION_FACTOR"],
  ["GET", "/topics/c", undefined, 404, "UNKNOWN_TOPIC_OR_PARTITION"],
] as const)("%s %s %j is %d", async (method, url, body, status, error) => {
  expect(await empty.send(method, url, body)).toMatchObject({ status, json: { kafka_error: error } });
});

test("bodies are validated without stripping or coercion, and errors have positions", async () => {
  const h = await serve();
  expect(await h.send("PUT", "/topics/a", { partitons: 3 })).toMatchObject({
    status: 422,
    json: { hint: "did you mean partitions?", errors: [{ pointer: "/partitons" }] },
  });
  expect((await h.send("PUT", "/topics/a", { partitions: "3" })).status).toBe(422);
  expect(
    (await h.send("PUT", "/topics/a", '{"partitions":3', { "content-type": "application/json" })).json,
  ).toMatchObject({ status: 400, byte: 15 });
  expect(
    (await h.send("PUT", "/topics/a", '{"__proto__":{"x":1}}', { "content-type": "application/json" })).status,
  ).toBe(400);
  expect((await h.send("PUT", "/topics/a", "partitions: 3", { "content-type": "application/yaml" })).status).toBe(415);
  expect(
    (await h.send("PUT", "/topics/a", '{"partitions":3}', { "content-type": "application/x-www-form-urlencoded" }))
      .status,
  ).toBe(201);
  expect(h.engine.topic("a")!.partitions).toHaveLength(3);
  expect(
    (await h.send("PUT", "/topics/b", '{"partitions":2}', { "content-type": "text/plain;charset=UTF-8" })).status,
  ).toBe(201);
});

test("lists page by an opaque cursor, and dry_run changes nothing", async () => {
  const h = await serve();
  for (const name of ["c", "a", "b", "__consumer_offsets"]) h.engine.create(name);
  const first = await h.send("GET", "/topics?limit=2");
  expect(first.json).toMatchObject({ data: [{ name: "a" }, { name: "b" }] });
  expect(first.headers["link"]).toContain('rel="next"');
  const second = await h.send("GET", `/topics?limit=2&cursor=${String(first.json["next"])}`);
  expect(second.json).toMatchObject({ data: [{ name: "c" }], next: null });
  expect((await h.send("GET", "/topics?internal=1&prefix=__")).json["data"]).toHaveLength(1);
  expect((await h.send("PUT", "/topics/d?dry_run=1")).json).toEqual({ topic: "d", would_create: true });
  expect(h.engine.topic("d")).toBeUndefined();
});

test("a config change with If-Match applies only if the config is unchanged", async () => {
  const h = await serve();
  await h.send("PUT", "/topics/t", { config: { "retention.ms": "1000" } });
  const tag = String((await h.send("GET", "/topics/t/config")).headers["etag"]);
  const patch = (value: string, ifMatch: string) =>
    h.send("PATCH", "/topics/t/config", { "retention.ms": value }, { "if-match": ifMatch });
  const changed = await patch("2000", tag);
  expect(changed.status).toBe(200);
  expect(await patch("3000", tag)).toMatchObject({
    status: 412,
    json: { type: "/problems/precondition-failed", etag: changed.headers["etag"], side_effects: "none" },
  });
  expect((await patch("3000", `W/${String(changed.headers["etag"])}`)).status).toBe(412);
  expect((await patch("3000", `"other", ${String(changed.headers["etag"])}`)).status).toBe(200);
  expect((await patch("4000", "*")).status).toBe(200);
  expect((await h.send("GET", "/topics/t/config?set=1")).json["data"]).toMatchObject([{ value: "4000" }]);
});

test("configs can be set, or reset with null, and unknown names get a hint", async () => {
  const h = await serve();
  h.engine.create("t", 1, { "cleanup.policy": "compact" });
  const { json } = await h.send("PATCH", "/topics/t/config", { "retention.ms": "3600000", "cleanup.policy": null });
  expect(json["data"]).toMatchObject([
    { name: "cleanup.policy", source: "default", default: true },
    { name: "retention.ms", value: "3600000", source: "topic" },
  ]);
  expect(await h.send("PATCH", "/topics/t/config", { "retention.sm": "1" })).toMatchObject({
    status: 422,
    json: { kafka_error: "INVALID_CONFIG", hint: "did you mean retention.ms?" },
  });
  // This number loses precision when parsed, so it must be sent as a string.
  expect((await h.send("PATCH", "/topics/t/config", { "retention.ms": 2 ** 63 })).status).toBe(422);
  const long = { "leader.replication.throttled.replicas": Array(9_000).fill("0:1").join(",") };
  expect((await h.send("PATCH", "/topics/t/config", long)).status).toBe(422);
  expect((await h.send("PUT", "/topics/u", { config: long })).status).toBe(422);
  expect((await h.send("GET", "/topics/t/config?set=1")).json["data"]).toHaveLength(1);
});

test("a config value may be a JSON number or boolean", async () => {
  const h = await serve();
  const config = { "retention.ms": 3_600_000, "min.cleanable.dirty.ratio": 0.25, preallocate: true };
  const asText = { "retention.ms": "3600000", "min.cleanable.dirty.ratio": "0.25", preallocate: "true" };
  expect(await h.send("PUT", "/topics/t", { config })).toMatchObject({ status: 201, json: { config: asText } });
  expect((await h.send("PUT", "/topics/t", { config })).status).toBe(200);
  const { json } = await h.send("PATCH", "/topics/t/config", { "retention.ms": 5 });
  expect(json["data"]).toMatchObject([{ name: "retention.ms", value: "5" }]);
});

test("without a quorum, the response reports that nothing was changed", async () => {
  const h = await serve();
  h.engine.quorum = false;
  h.engine.call = () => Promise.resolve({ ok: false, reason: "timeout" });
  const { status, json } = await h.send("PUT", "/topics/a");
  expect(status).toBe(504);
  expect(json).toMatchObject({
    quorum: false,
    side_effects: "possible",
    detail: expect.stringContaining("the controller quorum is lost") as string,
  });
});

test("paths: 404 with a hint, 405 with Allow, the same under /v1, an index for programs", async () => {
  const h = empty;
  expect((await h.send("GET", "/topcs")).json).toMatchObject({ status: 404, hint: "did you mean /topics?" });
  expect(await h.send("POST", "/v1/topics")).toMatchObject({ status: 405, headers: { allow: "GET, HEAD" } });
  expect((await h.send("POST", "/topics")).json).toMatchObject({ hint: "PUT /topics/NAME creates one" });
  expect(await h.send("GET", "/brokers/1/kill")).toMatchObject({ status: 405, headers: { allow: "POST" } });
  expect(await h.send("GET", "/transactions:run")).toMatchObject({ status: 405, headers: { allow: "POST" } });
  expect((await h.send("GET", "/transactions:ran")).json).toMatchObject({ hint: "did you mean /transactions:run?" });
  expect((await h.send("PUT", "/topics/t/values")).json).toMatchObject({
    status: 405,
    hint: "curl -T sends a PUT: add -X POST",
  });
  expect((await h.send("POST", "/topics/t")).json).toMatchObject({
    status: 405,
    hint: "produce records to /topics/t/records or /topics/t/values",
  });
  expect((await h.send("GET", "/")).json).toMatchObject({ name: "vitrine", links: { topics: "/v1/topics" } });
  expect((await h.send("GET", "/%")).status).toBe(400);
  for (const path of [
    "/livez",
    "/readyz?verbose=1",
    "/ready",
    "/healthy",
    "/status/ready",
    "/v1/brokers",
    "/cluster",
    "/metadata",
    "/brokers/1",
  ])
    expect((await h.send("GET", path)).status, path).toBe(200);
  const metrics = await h.send("GET", "/metrics");
  expect(metrics.headers["content-type"]).toContain("application/openmetrics-text");
  expect(metrics.text.trimEnd().endsWith("# EOF")).toBe(true);
  for (const name of ["nodejs_heap_size_total_bytes", "nodejs_external_memory_bytes"])
    expect(metrics.text).toMatch(new RegExp(`^${name} [1-9]\\d*$`, "m"));
  expect(metrics.text).toMatch(/^nodejs_active_resources\{type="\w+"\} [1-9]\d*$/m);
});

test("every response has the security headers, and the guard runs first", async () => {
  const h = await serve();
  const { headers } = await h.send("GET", "/nothing");
  expect(headers["content-security-policy"]).toContain("default-src 'self'");
  expect(headers).toMatchObject({ "x-content-type-options": "nosniff", "cross-origin-resource-policy": "same-origin" });
  const evil = await h.send("POST", "/topics/t/values", "x", {
    origin: "http://evil.test",
    "content-type": "text/plain",
  });
  expect(evil.status).toBe(403);
  expect(evil.headers).not.toHaveProperty("access-control-allow-origin");
  expect((await h.send("GET", "/topics", undefined, { host: "evil.test" })).status).toBe(421);
  expect(h.engine.calls).toHaveLength(0);
});

test("in the OpenAPI document, every error is problem+json and every list has a cursor", async () => {
  const h = await serve({
    live: () => ({ decorate() {}, routes: async () => async () => {} }),
  });
  const { json } = await h.send("GET", "/openapi.json");
  expect(json["openapi"]).toBe("3.1.0");
  const paths = json["paths"] as unknown as Record<
    string,
    Record<string, { parameters?: { name?: string; $ref: string }[]; responses: Record<string, { content?: object }> }>
  >;
  expect(Object.keys(paths)).toContain("/v1/topics/{topic}/records");
  for (const [path, methods] of Object.entries(paths))
    for (const [method, operation] of Object.entries(methods))
      for (const [status, response] of Object.entries(operation.responses))
        // Readiness responses are plain text, even for 503.
        if (!(Number(status) < 400) && status !== "2XX" && !/ready/.test(path))
          expect(response, `${method} ${path} ${status}`).toMatchObject({ $ref: "#/components/responses/Problem" });
  const { components } = json as unknown as OpenApi;
  expect(components).toHaveProperty(["responses", "Problem", "content", "application/problem+json"]);
  for (const path of ["/v1/topics", "/v1/brokers", "/v1/topics/{topic}/config"])
    expect(
      paths[path]!["get"]!.parameters!.map((row) => row.name ?? components.parameters[row.$ref.split("/")[3]!]!.name),
    ).toEqual(expect.arrayContaining(["limit", "cursor"]));
  expect((await h.send("GET", "/asyncapi.json")).json).toMatchObject({ asyncapi: "3.0.0" });
  const page = await h.send("GET", "/docs/api");
  expect(page.text).toContain("/v1/topics/{topic}/records");
  expect(page.text).toContain("hello");
  expect(page.text).toContain("<code>side_effects</code>");
  expect(page.text).not.toContain("<script");
});

test("the console's files, its fallback, and the manual", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-http-"));
  mkdirSync(join(dir, "assets"));
  mkdirSync(join(dir, "docs"));
  writeFileSync(join(dir, "index.html"), "<!doctype html><title>console</title>");
  writeFileSync(join(dir, "assets", "app-1.js"), "1");
  writeFileSync(join(dir, "favicon.svg"), "<svg/>");
  writeFileSync(
    join(dir, "docs", "first.md"),
    "# First steps\n\n<script>alert(1)</script>\n\n[x](javascript:alert(1)) [next](second.md)\n",
  );
  const h = await serve({ consoleDir: dir, docsDir: join(dir, "docs") });
  const html = { accept: "text/html,*/*;q=0.8" };
  for (const path of ["/", "/c/main/topics/orders?tab=1", "/settings"])
    expect((await h.send("GET", path, undefined, html)).text).toContain("console");
  expect((await h.send("GET", "/")).json).toMatchObject({ name: "vitrine" });
  expect(await h.send("GET", "/assets/app-1.js")).toMatchObject({
    status: 200,
    headers: {
      "cache-control": "public, max-age=31536000, immutable",
      "content-type": "application/javascript; charset=utf-8",
    },
  });
  expect((await h.send("GET", "/favicon.svg")).status).toBe(200);
  writeFileSync(join(dir, "assets", "large-1.js"), "let x = 1;\n".repeat(1_000));
  const sizes = ["gzip, br", "br", "gzip;q=0"].map(async (accepted) => {
    const { headers, text } = await h.send("GET", "/assets/large-1.js", undefined, { "accept-encoding": accepted });
    expect(headers["vary"]).toContain("Accept-Encoding");
    return headers["content-encoding"] === "gzip" || text.length;
  });
  expect(await Promise.all(sizes)).toEqual([true, 11_000, 11_000]);
  for (const path of ["/assets/..%2findex.html", "/assets/../../x.js", "/assets/nope.js", "/.env"])
    expect((await h.send("GET", path)).status, path).toBe(404);
  const page = (await h.send("GET", "/docs/first")).text;
  expect(page).toContain('<h1 id="first-steps">');
  expect(page).toContain('href="/docs/second"');
  expect(page).not.toContain("<script");
  expect(page).not.toContain("javascript:");
  expect((await h.send("GET", "/docs")).text).toContain("/docs/first");
  for (const name of ["advanced", "begin"]) writeFileSync(join(dir, "docs", `${name}.md`), `# ${name}\n`);
  writeFileSync(join(dir, "docs", "index.md"), "# Manual\n\n- [Begin](begin.md)\n- [More](advanced.md#top)\n");
  const links = (await h.send("GET", "/docs/first")).text.match(/<nav [^]*?<\/nav>/g)!.join("");
  expect([...links.matchAll(/href="(\/[^"]*)"/g)].map(([, href]) => href)).toEqual([
    "/",
    "/docs",
    "/docs/api",
    "/docs/begin",
    "/docs/advanced",
    "/docs/first",
  ]);
  expect((await h.send("GET", "/docs/..%2f..%2fx")).status).toBe(404);
});

function processes() {
  const run: ProcessCommand[] = [];
  const rows = [1, 2, 3].map((id): ProcessRow => ({
    kind: "broker",
    id,
    roles: ["broker", "controller"],
    pid: 100 + id,
    state: "running",
    since_ms: 0,
    exit: null,
    verbs: ["kill"],
    unsupported: {},
  }));
  const control: ProcessControl = {
    rows: () => rows,
    run: (command) => {
      run.push(command);
      const row = rows.find((process) => process.id === command.id)!;
      return Promise.resolve(
        command.verb === "rejoin"
          ? { ok: false, reason: "conflict", detail: "it is not isolated" }
          : { ok: true, reply: { verb: command.verb, process: row } },
      );
    },
    onChange: () => () => {},
  };
  return { run, control };
}

test("process control needs a token or session, supports dry runs, and explains unavailable actions", async () => {
  const { run, control } = processes();
  const h = await serve({ processControl: control });
  h.engine.create("orders", 1);
  const bearer = { authorization: `Bearer ${TOKEN}` };
  expect(await h.send("POST", "/brokers/1/kill")).toMatchObject({
    status: 401,
    headers: { "www-authenticate": 'Bearer realm="vitrine"' },
  });
  expect(
    (await h.send("POST", "/brokers/1/kill", undefined, { authorization: "Bearer of-a-previous-start" })).status,
  ).toBe(401);
  expect((await h.send("POST", `/brokers/1/kill?token=${TOKEN}`)).status).toBe(422);
  const dry = await h.send("POST", "/brokers/1/kill?dry_run=1");
  expect(dry.json).toMatchObject({
    severity: "notice",
    moves: [{ topic: "orders", from: 1, to: 2 }],
    quorum: { lost: false, controller_moves: true },
  });
  expect(run).toEqual([]);
  expect((await h.send("POST", "/v1/brokers/1/kill", undefined, bearer)).json).toMatchObject({
    verb: "kill",
    process: { pid: 101 },
  });
  expect(run).toEqual([{ verb: "kill" satisfies ProcessAction, kind: "broker", id: 1 }]);
  expect((await h.send("POST", "/brokers/1/rejoin", undefined, bearer)).status).toBe(409);
  expect((await h.send("POST", "/brokers/9/kill", undefined, bearer)).status).toBe(404);
  expect((await h.send("POST", "/controllers/101/kill", undefined, bearer)).status).toBe(404);
  expect((await h.send("POST", "/brokers/1/kil", undefined, bearer)).json).toMatchObject({
    status: 404,
    hint: "did you mean kill?",
  });
});

test("the printed ticket opens one session, and is removed from the URL", async () => {
  const { run, control } = processes();
  const h = await serve({ processControl: control });
  const opened = await h.send("GET", "/?ticket=printed");
  expect(opened).toMatchObject({ status: 303, headers: { location: "/" } });
  const cookie = String(opened.headers["set-cookie"]).split(";")[0]!;
  expect((await h.send("GET", "/?ticket=printed")).headers).not.toHaveProperty("set-cookie");
  expect((await h.send("GET", "/v1/session", undefined, { cookie })).json).toEqual({ control: true });
  expect((await h.send("POST", "/brokers/1/freeze", undefined, { cookie })).status).toBe(200);
  expect(run).toHaveLength(1);
  const { json } = await h.send("POST", "/v1/tickets", undefined, { cookie });
  expect((await h.send("GET", `/?ticket=${String(json["ticket"])}`)).headers).toHaveProperty("set-cookie");
  expect((await h.send("POST", "/v1/tickets")).status).toBe(401);
  await h.send("DELETE", "/v1/session", undefined, { cookie });
  expect((await h.send("POST", "/brokers/1/freeze", undefined, { cookie })).status).toBe(401);
});

test("a broker's HTTP API refers process control to the gateway", async () => {
  const h = await serve({ role: "broker" });
  expect(await h.send("POST", "/brokers/1/kill", undefined, { authorization: `Bearer ${TOKEN}` })).toMatchObject({
    status: 501,
    json: { detail: expect.stringContaining("use the gateway") as string },
  });
});

test.each([
  ["", 204],
  ["/records", 200],
])("DELETE /topics/T%s deletes no more than its dry run counted", async (route, status) => {
  const h = await serve();
  const path = `/topics/a${route}`;
  const write = () => h.send("POST", "/topics/a/records", [{ value: 1 }, { value: 2 }]);
  await h.send("PUT", "/topics/a");
  await write();
  const { json: preview } = await h.send("DELETE", `${path}?dry_run=1`);
  expect(preview).toMatchObject({ records: 2, unavailable: [] });
  const headers = { "if-match": String(preview["etag"]) };
  await write();
  expect(await h.send("DELETE", `${path}?max_records=2`, undefined, headers)).toMatchObject({
    status: 412,
    json: { detail: "up to 4 records of a would be deleted, but max_records is 2" },
  });
  expect((await h.send("DELETE", `${path}?max_records=4`, undefined, headers)).status).toBe(status);
  await h.send("DELETE", "/topics/a?missing_ok=1");
  await h.send("PUT", "/topics/a");
  expect((await h.send("DELETE", `${path}?max_records=4`, undefined, headers)).status, "recreated").toBe(412);
});
