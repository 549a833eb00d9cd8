/** /encode and /decode with a real registry. The expected bytes are Confluent's frame around Avro's encoding. */
import { expect, test } from "vitest";
import { SchemaValues } from "../../schema-registry/src/schema-values.ts";
import { MemoryRegistry } from "../../schema-registry/test/memory-registry.ts";
import { serve } from "./harness.ts";

const base64 = (...bytes: number[]) => Buffer.from(bytes).toString("base64");

test("each item is encoded with its own schema and options, and stays in its position", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/orders-value/versions", { schema: '"long"' });
  await registry.call("POST", "/subjects/orders-key/versions", { schema: '"string"' });
  const values = new SchemaValues(registry);
  const { app } = await serve({ schemas: () => Promise.resolve(values) });
  const headers = { host: "localhost" };
  const post = async (route: string, body: object) =>
    (await app.inject({ method: "POST", url: `/topics/orders/${route}`, headers, body })).json<{ items: object[] }>()
      .items;

  const items = [
    { schema: "latest", text: "3" },
    { schema: "2", text: '"a"' },
    { schema: "latest", text: '"not a number"' },
    { schema: "latest", text: '"4"', cell_types: "text" },
    { schema: "latest", text: "5", in_header: true },
  ];
  const encoded = await post("encode", { items });
  expect(encoded).toEqual([
    { base64: base64(0, 0, 0, 0, 1, 6) },
    { base64: base64(0, 0, 0, 0, 2, 2, 97) },
    { fault: expect.any(String) },
    { base64: base64(0, 0, 0, 0, 1, 8) },
    { base64: base64(10), schema_header: expect.any(String) },
  ]);
  expect(await post("encode", { part: "key", items: [{ schema: "latest", text: '"a"' }] })).toEqual([encoded[1]]);

  const stored = [base64(0, 0, 0, 0, 2, 2, 97), base64(10), base64(10)];
  const schema_headers = [null, (encoded[4] as { schema_header: string }).schema_header, null];
  expect(await post("decode", { items: stored, schema_headers })).toMatchObject([
    { schema: { id: 2 }, text: '"a"' },
    { schema: { id: 1 }, text: "5" },
    null,
  ]);
  expect((await app.inject({ url: "/schema-subjects", headers })).json()).toEqual({
    data: [{ subject: "orders-key" }, { subject: "orders-value" }],
    next: null,
  });
});
