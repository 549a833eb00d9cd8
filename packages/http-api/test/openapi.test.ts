import { readFileSync, writeFileSync } from "node:fs";
import { Validator } from "@seriousme/openapi-schema-validator";
import { PROBLEM_TYPES } from "@vitrine/api";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect, test } from "vitest";
import { type OpenApi, operationsOf } from "../src/docs/openapi-document.ts";
import { liveEndpoints } from "../src/index.ts";
import { serve } from "./harness.ts";
import { memoryAccounts, memorySecurity } from "./memory-accounts.ts";
import { MemoryEngine } from "./memory-engine.ts";

const h = await serve();
const text = (await h.send("GET", "/openapi.json")).text;
const document = JSON.parse(text) as OpenApi;
const { schemas } = document.components;

test("the document is valid OpenAPI 3.1", async () => {
  expect(await new Validator().validate(text)).toEqual({ valid: true });
});

test("every schema in it is JSON Schema 2020-12", () => {
  const ajv = new Ajv2020({ strict: false, validateFormats: false });
  const errors: string[] = [];
  let count = 0;
  const named = JSON.stringify(Object.values(schemas).map((schema) => ({ schema })));
  JSON.parse(`[${text},${named}]`, (key, value: unknown) => {
    if (key !== "schema") return value;
    count += 1;
    if (ajv.validateSchema(value as object) !== true) errors.push(ajv.errorsText());
    return value;
  });
  expect(errors).toEqual([]);
  expect(count).toBeGreaterThan(100);
});

test("the type of a problem is the path that explains it", async () => {
  const { type, title, status } = (await h.send("GET", "/nowhere")).json;
  const about = "No endpoint exists at this path.";
  expect((await h.send("GET", String(type))).json).toEqual({ type, title, status, retriable: false, about });
  expect((await h.send("GET", "/problems/invalid-request")).json).toMatchObject({ kafka_code: 42, status: 422 });
  expect((await h.send("GET", "/problems/no-answer")).json).toMatchObject({ status: 0, retriable: true });
  for (const slug of ["no-such-slug", "constructor"])
    expect(await h.send("GET", `/problems/${slug}`)).toMatchObject({
      status: 404,
      json: { type: "/problems/unknown-problem-type" },
    });
});

test("a body that may be omitted is not described as required", () => {
  const queue = { put: { requestBody: { required: false } }, patch: { requestBody: { required: true } } };
  expect(JSON.parse(text)).toMatchObject({ paths: { "/v1/queues/{queue}": queue } });
});

test("an unsupported method gets 405, even if it requires a body", async () => {
  const response = await h.send("QUERY", "/topics");
  expect(response).toMatchObject({ status: 405, headers: { allow: "GET, HEAD" } });
});

test("every route appears under a heading of the API reference", async () => {
  const page = (await h.send("GET", "/docs/api")).text;
  const { paths } = JSON.parse(text) as {
    paths: Record<string, Record<string, { operationId?: string; tags?: string[] }>>;
  };
  const operations = Object.values(paths).flatMap((methods) => Object.values(methods));
  const tags = new Set(operations.flatMap((operation) => operation.tags ?? ["(none)"]));
  expect([...tags].filter((tag) => !page.includes(`<h2 id="${tag.replaceAll(" ", "-")}">`))).toEqual([]);
});

test("the largest document, that of a secured gateway, is small and says who may call each route", async () => {
  const engine = new MemoryEngine();
  const { accounts, local } = memoryAccounts();
  const live = liveEndpoints(new LiveCluster({ engine, version: "1", run: "r" }));
  const { app } = await serve({ engine, live, security: memorySecurity(accounts, { local }) });
  const response = await app.inject("/openapi.json");
  expect(response.rawPayload.length).toBeLessThan(300_000);
  const { security, paths } = response.json<{
    security: object[];
    paths: Record<string, { get: { security?: object[] } }>;
  }>();
  const acceptedBy = (path: string) => (paths[`/v1${path}`]!.get.security ?? security).flatMap(Object.keys).join(" ");
  expect(["/livez", "/topics", "/topics/{topic}/records", "/faults"].map(acceptedBy)).toEqual([
    "",
    "password bearer",
    "password bearer url",
    "password bearer token",
  ]);
});

test("the document names every error", () => {
  expect(Object.keys(PROBLEM_TYPES).filter((slug) => !text.includes(` ${slug}`))).toEqual([]);
});

test("the document has no construct that generators reject", () => {
  expect(text).not.toMatch(/"items":(false|true|\[)|"(patternProperties|additionalItems)"|"enum":\[(true|false)/);
  expect(JSON.stringify(document.paths)).not.toMatch(/"(properties|enum)":/);
});

test("the names in generated clients are stable, and none is numbered", async () => {
  const classes = Object.keys(schemas).toSorted();
  expect(classes.filter((name) => !/^[A-Z][A-Za-z]{2,31}$/.test(name))).toEqual([]);
  const functions = operationsOf(document).flatMap(({ operation }) => operation.operationId ?? []);
  expect(functions).toHaveLength(operationsOf(document).length);
  expect(functions).toContain("getStatusReady");
  // A new name breaks no client, so it is recorded only for a release.
  const names = [...classes, ...functions.toSorted()];
  const file = new URL("openapi-names.txt", import.meta.url);
  expect(new Set(readFileSync(file, "utf8").trim().split("\n")).difference(new Set(names))).toEqual(new Set());
  if (process.env["RECORD_NAMES"] === "1") writeFileSync(file, `${names.join("\n")}\n`);
});

test("the reference opens with ten operations, and shows every field of every schema that it links to", async () => {
  const page = (await h.send("GET", "/docs/api")).text;
  expect(page.split("<h2")[1]!.match(/<details>/g)).toHaveLength(10);
  const shown = new Map(page.matchAll(/<div id="schema-(\w+)"(.*?)<\/div>/gs).map(([, name, html]) => [name, html]));
  const linked = new Set(page.matchAll(/href="#schema-(\w+)"/g).map(([, name]) => name));
  expect(linked.difference(shown)).toEqual(new Set());
  for (const [name, { properties = {} }] of Object.entries(schemas))
    for (const field of Object.keys(properties)) expect(shown.get(name)).toContain(`<code>${field}</code>`);
});

const RECORD = {
  key: "k",
  value: { id: 1 },
  headers: [
    ["a", null],
    ["b", "/w==", "base64"],
  ],
};

// The harness compares each accepted request and each response with the document.
test.each([[RECORD], [[RECORD, RECORD]], [{ records: [RECORD] }]])(
  "the document describes the write %j",
  async (body) => {
    expect((await h.send("POST", "/topics/described/records", body)).status).toBeLessThan(300);
    expect((await h.send("GET", "/topics/described/records?versions=1")).status).toBe(200);
  },
);

test.each(["x", "", "-1", "0.5", "1e0", "0x0", " 0", "0\n", "4294967296"])(
  "the key %j is rejected in every map of partitions",
  async (key) => {
    await h.send("PUT", "/topics/keyed");
    for (const [method, url, body, pointer] of [
      ["PUT", "/topics/assigned", { assignments: { [key]: [1] } }, "/assignments"],
      ["PUT", "/groups/g/offsets", { keyed: { [key]: 0 } }, "/keyed"],
      ["POST", "/transactions:run", { offsets: { g: { keyed: { [key]: 0 } } } }, "/offsets/g/keyed"],
    ] as const)
      expect((await h.send(method, url, body)).json).toMatchObject({
        status: 422,
        errors: [{ pointer: `${pointer}/${key}`, detail: "is not a partition number" }],
      });
  },
);
