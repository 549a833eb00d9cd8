import { createElement as h } from "react";
import { expect, test } from "vitest";
import { failure, show } from "../../../test/page.ts";
import type { SchemaVersion } from "../../rest/schemas.ts";
import { SchemasPage } from "./schemas-page.tsx";
import { SubjectPage } from "./subject-page.tsx";

const REGISTRY = "/services/schema_registry";
const references = [{ name: "money.proto", subject: "money", version: 7 }];
const version = (subject: string, number: number): SchemaVersion => ({
  subject,
  version: number,
  id: 40 + number,
  schemaType: "PROTOBUF",
  schema: `same\nv${number}\n`,
  references,
});
const showSubject = (query = "", http = {}) =>
  show(h(SubjectPage), {
    url: `/schemas/orders-value?${query}`,
    route: "/schemas/$subject",
    http: {
      [`GET ${REGISTRY}/schemas?subjectPrefix=orders-value`]: [
        ...[2, 3, 5].map((n) => version("orders-value", n)),
        version("orders-value2", 9),
      ],
      [`GET ${REGISTRY}/config/orders-value?defaultToGlobal=true`]: { compatibilityLevel: "FULL" },
      [`GET ${REGISTRY}/config/orders-value`]: failure(404, "none"),
      [`GET ${REGISTRY}/subjects/orders-value/versions`]: [-1, 2, 3, 5],
      ...http,
    },
  });

test.each([
  ["", ["- Removed: v3", "+ Added: v5"]],
  ["version=3", ["- Removed: v2", "+ Added: v3"]],
  ["version=2&with=5", ["- Removed: v5", "+ Added: v2"]],
  ["version=2", ["same v2"]],
  ["with=none", ["same v5"]],
])("?%s compares %j", async (query, lines) => {
  const page = await showSubject(query);
  expect(page.texts(/^schema-(removed|added|text)$/)).toEqual(lines);
  expect(page.figures()).toEqual({
    Type: "Protobuf",
    Versions: "3",
    "Latest ID": "45",
    Compatibility: "FULL",
    Topic: "orders",
  });
});

test("a version is registered only after a check of the same text, with the latest type and references", async () => {
  const check = (_url: URL, { schema }: SchemaVersion) => ({
    is_compatible: schema !== "bad",
    messages: schema === "bad" ? ["A field was removed"] : [],
  });
  const page = await showSubject("", {
    [`POST ${REGISTRY}/compatibility/subjects/orders-value/versions?verbose=true`]: check,
  });
  const reasons = [page.disabledReason("schema-register")];
  for (const draft of ["bad", "good"]) {
    await page.fill("schema-draft", draft);
    reasons.push(page.disabledReason("schema-register"));
    await page.click("schema-check");
    reasons.push(page.disabledReason("schema-register"));
  }
  const unchecked = "Check compatibility first.";
  expect(reasons).toEqual([
    "The schema is the same as version 5.",
    unchecked,
    "The schema is incompatible.",
    unchecked,
    null,
  ]);
  page.respond({ [`POST ${REGISTRY}/subjects/orders-value/versions`]: { id: 43 } });
  await page.click("schema-register");
  expect(page.toasts).toEqual(["Nothing was registered: this schema is already version 3"]);
  expect(page.writes.at(-1)).toEqual([
    `POST ${REGISTRY}/subjects/orders-value/versions`,
    { schema: "good", schemaType: "PROTOBUF", references },
  ]);
});

test("a level is set on the subject, and a permanent deletion follows a soft one of the same version", async () => {
  const path = `${REGISTRY}/subjects/orders-value/versions/3`;
  const page = await showSubject("", { [`PUT ${REGISTRY}/config/orders-value`]: {}, [`DELETE ${path}`]: 3 });
  await page.click("schema-compatibility");
  expect(page.value("compatibility-level")).toBe("inherited");
  await page.fill("compatibility-level", "NONE");
  for (const step of ["compatibility-save", "schema-delete", "schema-delete-permanent"]) await page.click(step);
  expect(page.text("schema-delete-effect")).toBe("Deletes versions 1, 2, 3, 5.");
  await page.fill("schema-delete-version", "3");
  await page.fill("schema-delete-typed", "orders-value");
  await page.click("schema-delete-confirm");
  expect(page.writes).toEqual([
    [`PUT ${REGISTRY}/config/orders-value`, { compatibility: "NONE" }],
    [`DELETE ${path}`],
    [`DELETE ${path}?permanent=true`],
  ]);
  expect(page.url).toBe("/schemas/orders-value");
});

test("a new schema references the latest versions of subjects in its own format", async () => {
  const subjects = [
    version("money", 7),
    { subject: "users-key", version: 1, id: 8, schema: '"string"' },
    version("time", 2),
  ];
  const page = await show(h(SchemasPage), {
    url: "/schemas?q=E",
    http: { [`GET ${REGISTRY}/schemas?latestOnly=true`]: subjects },
  });
  expect(page.table("schema-table").slice(1, 3)).toEqual([
    "money | Protobuf | 7 | 47 | same v7",
    'users-key | Avro | 1 | 8 | "string"',
  ]);
  await page.click("schema-create");
  await page.fill("schema-create-subject", "time");
  expect(page.disabledReason("schema-create-confirm")).toMatch(/^time exists/);
  for (const [field, value] of Object.entries({ subject: "new ", type: "PROTOBUF", text: "message A {}" }))
    await page.fill(`schema-create-${field}`, value);
  for (let count = 0; count < 3; count++) await page.click("schema-add-reference");
  expect(page.choices("schema-reference-0-subject")).toEqual(["money", "time"]);
  await page.fill("schema-reference-2-subject", "time");
  await page.fill("schema-reference-2-name", "time.proto");
  await page.click("Remove reference 2");
  await page.click("schema-create-confirm");
  const chosen = [
    { name: "", subject: "money", version: 7 },
    { name: "time.proto", subject: "time", version: 2 },
  ];
  expect(page.writes).toEqual([
    [`POST ${REGISTRY}/subjects/new/versions`, { schema: "message A {}", schemaType: "PROTOBUF", references: chosen }],
  ]);
});
