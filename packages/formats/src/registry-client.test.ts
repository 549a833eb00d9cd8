import { expect, test } from "vitest";
import {
  fetchHistory,
  fetchSchema,
  readResponse,
  type RegistryRequest,
  RegistryRejection,
  resolveReferences,
  runExchange,
  runExchangeSync,
  submitSchema,
} from "./registry-client.ts";

const reference = (subject: string) => ({ name: subject, subject, version: 1 });

/** Resolves the subject `a`. The edge `ab` means that `a` refers to `b`. */
function resolve(...edges: string[]): string[] {
  return runExchangeSync(resolveReferences([reference("a")]), ({ path }) => ({
    schema: "{}",
    references: edges.filter(([from]) => path.includes(`/${from}/`)).map(([, to]) => reference(to!)),
  })).map(({ name }) => name);
}

test("a schema that two others refer to is listed once, before them", () => {
  expect(resolve("ab", "ac", "bd", "cd")).toEqual(["d", "b", "c", "a"]);
});

test("cyclic references are rejected", () => {
  expect(() => resolve("aa")).toThrow("version 1 of the subject a has a cyclic schema reference");
  expect(() => resolve("ab", "bc", "cb")).toThrow("version 1 of the subject b has a cyclic schema reference");
});

const ITEM = { name: "shop.Item", subject: "items", version: 7 };
const BODIES = new Map(
  Object.entries({
    "/subjects/a%2Fb/versions/latest": { id: 14, version: 4, schema: "four" },
    "/subjects/a%2Fb/versions/2": { id: 12, version: 2, schema: "two", references: [ITEM] },
    "/subjects/a%2Fb/versions/1": { id: 11, version: 1, schema: "one" },
    "/subjects/items/versions/7?deleted=true": { schema: "item" },
    "/schemas/ids/12": { schema: "two", schemaType: "JSON" as const },
    "/schemas/guids/12": { schema: "other" },
  }),
);

function send({ path }: RegistryRequest) {
  if (!BODIES.has(path)) throw new RegistryRejection(404, "not found");
  return BODIES.get(path)!;
}

test("a history has the newest versions first, without a deleted one, and with their references", async () => {
  const plain = { type: "AVRO", references: [], directReferences: [] };
  const expected = [
    { ...plain, id: 14, text: "four" },
    { ...plain, id: 12, text: "two", references: [{ name: "shop.Item", text: "item" }], directReferences: [ITEM] },
    { ...plain, id: 11, text: "one" },
  ];
  expect(runExchangeSync(fetchHistory("a/b", 3), send)).toEqual(expected.slice(0, 2));
  expect(await runExchange(fetchHistory("a/b", 9), async (request) => send(request))).toEqual(expected);
  expect(runExchangeSync(fetchHistory("unknown", 3), send)).toEqual([]);
  expect([12, "12"].map((id) => runExchangeSync(fetchSchema(id), send))).toEqual([
    { ...plain, id: 12, type: "JSON", text: "two" },
    { ...plain, id: 0, text: "other" },
  ]);
});

test.each([
  [{ registers: true, normalizes: false }, "/subjects/a%2Fb/versions?normalize=false"],
  [{ registers: false, normalizes: true }, "/subjects/a%2Fb?normalize=true"],
])("a schema with %j is sent to %s", (options, path) => {
  const body = { schema: "one" };
  expect(submitSchema("a/b", body, options).next().value).toEqual({ method: "POST", path, body });
});

test.each([
  [200, { id: 1 }, "ok"],
  [200, { welcome: true }, "foreign"],
  [404, { error_code: 40403, message: "no schema" }, "rejected"],
  [409, { error_code: 409, message: "incompatible" }, "rejected"],
  [404, { error_code: 404, message: "no path" }, "unavailable"],
  [422, { error_code: 42205, message: "read-only" }, "unavailable"],
  [403, { error_code: 40301, message: "denied" }, "unavailable"],
  [404, { message: "a proxy" }, "foreign"],
])("the response %i %j is %s", (status, body, outcome) => {
  expect(readResponse("http://registry", status, JSON.stringify(body))).toMatchObject({ outcome });
});
