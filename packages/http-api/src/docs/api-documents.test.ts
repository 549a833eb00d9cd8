/** The API's reference page and its AsyncAPI document, compared with the descriptions that they are made from. */
import { CLIENT_FRAMES, SERVER_FRAMES } from "@vitrine/api";
import { expect, test } from "vitest";
import { apiPage } from "./api-page.ts";
import { asyncApiDocument } from "./asyncapi.ts";
import { NamedSchemas } from "./named-schemas.ts";

const reference = (name: string) => ({ $ref: `#/components/schemas/${name}` });

test("the page shows each operation under its tag, with its own parameters, body and responses", () => {
  const document = {
    info: { title: "Title", version: "1.2", description: "About" },
    tags: ["first", "unused", "second"].map((name) => ({ name, description: `of ${name}` })),
    components: {
      parameters: { Id: { name: "id", in: "path", required: true, schema: { type: "integer", minimum: 1 } } },
      schemas: {
        Order: { properties: { items: { items: { type: "string" } }, size: { enum: ["s", "m"] } }, required: ["size"] },
        Id: { anyOf: [{ type: "string" }, { const: 0 }] },
      },
    },
    paths: {
      "/orders/{id}": {
        put: {
          tags: ["second"],
          summary: "Store",
          parameters: [{ $ref: "#/components/parameters/Id" }],
          requestBody: { content: { "application/json": { schema: reference("Order") } } },
          responses: { 201: { description: "Stored" } },
        },
        get: { tags: ["first"], summary: "Read", responses: { 200: { description: "Found" } } },
      },
    },
  };
  const text = apiPage(document, null)
    .replace(/^[^]*generate a client/, "")
    .replaceAll(/<[^>]+>/g, " ")
    .replaceAll(/\s+/g, " ");
  const fields = "name type description items [string, …] size required s , m";
  expect(text.trim()).toBe(
    [
      ". first of first GET /orders/{id} Read Responses 200 Found An error is a Problem .",
      "second of second PUT /orders/{id} Store",
      "Parameters name type description id path, required integer (minimum 1)",
      `Body application/json : Order ${fields} Responses 201 Stored An error is a Problem .`,
      `Schemas Id string or 0 Order ${fields}`,
    ].join(" "),
  );
});

test("every frame is a message of its own direction, and every reference resolves", () => {
  const document = asyncApiDocument("1.2", "/kafka");
  expect(document).toMatchObject({ info: { version: "1.2" }, servers: { gateway: { pathname: "/kafka" } } });
  for (const [side, operation, frames] of [
    ["client", "fromClient", CLIENT_FRAMES],
    ["server", "fromServer", SERVER_FRAMES],
  ] as const) {
    for (const [name, schema] of Object.entries(frames))
      expect(document).toHaveProperty(["components", "messages", `${side}_${name}`, "payload"], schema);
    const messages = Object.keys(frames).map((name) => ({ $ref: `#/channels/live/messages/${side}_${name}` }));
    expect(document).toHaveProperty(["operations", operation, "messages"], messages);
  }
  for (const [, path] of JSON.stringify(document).matchAll(/"\$ref":"#\/([^"]+)"/g))
    expect(document).toHaveProperty(path!.split("/"));
});

test("equal schemas share the name of their first use, and different ones never do", () => {
  const names = new NamedSchemas();
  const entry = { type: "object", properties: { own: { anyOf: [{ type: "integer" }, { type: "null" }] } } };
  const colour = { anyOf: [{ const: "teal" }, { const: "plum" }] };
  const properties = { entries: { type: "array", items: entry }, last: { ...entry, description: "why" }, colour };
  expect(names.refer({ type: "object", properties }, "ShelfResponse")).toEqual(reference("ShelfResponse"));
  expect(names.refer({ type: "object", properties: { other: { type: "string" } } }, "ShelfEntry")).toEqual(
    reference("ShelfEntry2"),
  );
  expect(Object.fromEntries(names.byName)).toMatchObject({
    ShelfResponse: {
      properties: {
        entries: { items: reference("ShelfEntry") },
        last: { ...reference("ShelfEntry"), description: "why" },
        colour: reference("ShelfColour"),
      },
    },
    ShelfEntry: { properties: { own: { type: ["integer", "null"] } } },
    ShelfColour: { type: "string", enum: ["teal", "plum"] },
  });
});
