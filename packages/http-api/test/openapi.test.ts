import { Validator } from "@seriousme/openapi-schema-validator";
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect, test } from "vitest";
import { serve } from "./harness.ts";

const h = await serve();
const text = (await h.send("GET", "/openapi.json")).text;

test("the document is valid OpenAPI 3.1", async () => {
  expect(await new Validator().validate(text)).toEqual({ valid: true });
});

test("every schema in it is JSON Schema 2020-12", () => {
  const ajv = new Ajv2020({ strict: false, validateFormats: false });
  const errors: string[] = [];
  let count = 0;
  JSON.parse(text, (key, value: unknown) => {
    if (key !== "schema") return value;
    count += 1;
    if (ajv.validateSchema(value as object) !== true) errors.push(ajv.errorsText());
    return value;
  });
  expect(errors).toEqual([]);
  expect(count).toBeGreaterThan(100);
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
