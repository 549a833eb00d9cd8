/** Non-terminating schema work on a one-broker cluster, whose broker and HTTP API share an event loop. */
import { afterAll, beforeAll, expect, test } from "vitest";
import converters from "../../../packages/connectors/src/registry-converters/index.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";

/** The lookahead keeps it out of RE2. */
const BACKTRACKING = "^(?=a)(a+)+$";
const ENDLESS = `${"a".repeat(100)}b`;

let cluster: RunningCluster;
beforeAll(async () => void (cluster = await startCluster({ args: ["--brokers", "1"] })));
afterAll(() => cluster[Symbol.asyncDispose]());

const headers = { "content-type": "application/json" };

async function register(subject: string, schema: object) {
  const body = JSON.stringify({ schemaType: "JSON", schema: JSON.stringify(schema) });
  const url = `${cluster.ready.schema_registry}/subjects/${subject}/versions`;
  const response = await fetch(url, { method: "POST", headers, body });
  return { status: response.status, text: await response.text() };
}

async function write(topic: string, value: unknown) {
  const request = { method: "POST", headers, body: JSON.stringify(value) };
  const response = await cluster.fetch(`/topics/${topic}/values?schema=latest`, request);
  return { status: response.status, text: await response.text() };
}

/** On a busy machine the budget cannot be used up, and the response is a retriable error. */
async function unlessBusy<Reply extends { readonly text: string }>(call: () => Promise<Reply>): Promise<Reply> {
  const reply = await call();
  return reply.text.includes("the server is busy") ? unlessBusy(call) : reply;
}

/** The reply, and how many other calls succeeded before it came. */
async function meanwhile<Reply>(slow: Promise<Reply>, other: (count: number) => Promise<{ readonly status: number }>) {
  const state = { isDone: false, others: 0 };
  const done = slow.finally(() => (state.isDone = true));
  for (; !state.isDone && state.others < 10; state.others++)
    expect((await other(state.others)).status).toBeLessThan(300);
  return { reply: await done, others: state.others };
}

test("SR60 SR61 a value that never finishes is over budget, not invalid, and other writes continue", async () => {
  await register("slow-value", { pattern: BACKTRACKING });
  await register("quick-value", { type: "integer" });
  expect([(await write("quick", 0)).status, (await write("slow", "a")).status]).toEqual([201, 201]);
  const { reply, others } = await meanwhile(
    unlessBusy(() => write("slow", ENDLESS)),
    (count) => write("quick", count),
  );
  expect(reply).toEqual({ status: 422, text: expect.stringContaining("schema-budget-exceeded") as string });
  expect(others).toBe(10);
  expect((await write("slow", "aaa")).status).toBe(201);
  expect((await write("slow", "ab")).text).toContain("schema-mismatch");
});

test("SR63 a compatibility check that never finishes does not hold up other registrations", async () => {
  const closed = { type: "object", additionalProperties: false };
  await register("names", { ...closed, properties: { [ENDLESS]: {} } });
  const next = { ...closed, patternProperties: { [BACKTRACKING]: {} } };
  const { reply, others } = await meanwhile(
    unlessBusy(() => register("names", next)),
    (count) => register(`other-${count}`, { const: count }),
  );
  expect(reply).toEqual({ status: 422, text: expect.stringContaining("exceeded its budget") as string });
  expect(others).toBe(10);
});

test("SR64 a converter fails the record that never finishes, and converts the next", async () => {
  await register("converted-value", { pattern: BACKTRACKING });
  const settings = new Map([
    ["schema.registry.url", cluster.ready.schema_registry],
    ["use.latest.version", "true"],
  ]);
  const converter = converters.find(({ aliases }) => aliases?.includes("JsonSchema"))!.create(settings, "value");
  const convert = async (value: string) => {
    try {
      return { text: Buffer.from((await converter.fromConnect("converted", { value }))!).toString("utf8", 5) };
    } catch (error) {
      return { text: String(error) };
    }
  };
  expect((await unlessBusy(() => convert(ENDLESS))).text).toContain("exceeded its budget");
  expect(await convert("aaa")).toEqual({ text: '"aaa"' });
});
