import type { SchemaReference } from "@vitrine/formats/schema";
import { expect, test } from "vitest";
import { MemoryRegistry } from "./memory-registry.ts";

const proto = (body: string) => `syntax = "proto3"; ${body}`;
const body = (schema: string, references: readonly SchemaReference[] = []) => ({
  schemaType: "PROTOBUF",
  schema,
  references,
});

/** As another registry or an earlier release wrote it. */
function store(registry: MemoryRegistry, subject: string, id: number, content: ReturnType<typeof body>): void {
  const value = { subject, version: 1, id, ...content, deleted: false };
  registry.write({ key: { keytype: "SCHEMA", subject, version: 1 }, value });
}

async function expectFound(registry: MemoryRegistry, content: ReturnType<typeof body>, id: number, query = "") {
  expect(await registry.call("POST", `/subjects/s${query}`, content)).toMatchObject([200, { id }]);
  expect(await registry.call("POST", `/subjects/s/versions${query}`, content)).toEqual([200, { id }]);
}

test.each([
  "message M { int32 a = 1; string b = 1; }",
  "message M { reserved 1; required int32 a = 1 [default = x]; }",
  "enum E { A = 1; } message M { E e = 1; }",
  'option (owner) = { team : "a" }; message M { int32 a = 19000 [(limit) = NaN]; }',
  "package a; message a {} message M { a.M m = 1; }",
])("SR53 %s is rejected, but stays usable where it is stored", async (text) => {
  const registry = new MemoryRegistry();
  const content = body(proto(text));
  for (const path of ["/subjects/new/versions", "/compatibility/subjects/new/versions/latest"])
    expect(await registry.call("POST", path, content)).toMatchObject([422, { error_code: 42201 }]);
  store(registry, "s", 7, content);
  await expectFound(registry, content, 7);
  const [, served] = await registry.call("GET", "/schemas/ids/7?format=serialized");
  expect(served).toMatchObject({ schema: expect.stringMatching(/^[\w+/=]+$/) as string });
  const importer = body(proto('import "s.proto"; message User {}'), [{ name: "s.proto", subject: "s", version: 1 }]);
  expect(await registry.call("POST", "/subjects/user/versions", importer)).toEqual([200, { id: 8 }]);
  await registry.call("PUT", "/mode/copy", { mode: "IMPORT" });
  expect(await registry.call("POST", "/subjects/copy/versions", { ...content, id: 7 })).toEqual([200, { id: 7 }]);
});

test.each([
  ['option (acme.owner) = { team: "a" };', '(acme.owner) = { team : "a" }'],
  ["int32 a = 1 [(validate.rules).int32.gt = -1];", "(validate.rules).int32.gt = -1"],
  ['int32 a = 1 [(confluent.field_meta) = { doc: "x" }];', '(confluent.field_meta) = { doc : "x" }'],
])("SR53 %s registers without an import, and is retained", async (members, printed) => {
  const registry = new MemoryRegistry();
  const content = body(proto(`message M { ${members} }`));
  expect(await registry.call("POST", "/subjects/s/versions", content)).toEqual([200, { id: 1 }]);
  const [, stored] = (await registry.call("GET", "/schemas/ids/1")) as [number, { schema: string }];
  expect(stored.schema).toContain(printed);
  await expectFound(registry, body(stored.schema), 1);
});

test("SR53 an option that earlier versions of protoc had is accepted", async () => {
  const content = body(proto("option php_generic_services = false; message M {}"));
  expect(await new MemoryRegistry().call("POST", "/subjects/s/versions", content)).toEqual([200, { id: 1 }]);
});

test("SR50 Confluent's decimal is imported under both of its names", async () => {
  const imports = 'import "confluent/types/decimal.proto"; import "confluent/type/decimal.proto";';
  const content = body(proto(`${imports} message M { confluent.type.Decimal sum = 1; }`));
  expect(await new MemoryRegistry().call("POST", "/subjects/s/versions", content)).toEqual([200, { id: 1 }]);
});

test("SR6 a direct reference takes precedence over an indirect one of the same name", async () => {
  const registry = new MemoryRegistry();
  const money = (subject: string) => ({ name: "money.proto", subject, version: 1 });
  store(registry, "old", 1, body(proto("message Money {}")));
  store(registry, "new", 2, body(proto("message Money {} message Tax {}")));
  store(registry, "line", 3, body(proto('import "money.proto"; message Line { Money sum = 1; }'), [money("old")]));
  const bill = proto('import "line.proto"; import "money.proto"; message Bill { Line line = 1; Tax tax = 2; }');
  const references = [{ name: "line.proto", subject: "line", version: 1 }, money("new")];
  expect(await registry.call("POST", "/subjects/s/versions", body(bill, references))).toEqual([200, { id: 4 }]);
});

test.each(["", "?normalize=true"])("SR57 a file finds what an earlier release stored of it %s", async (query) => {
  const registry = new MemoryRegistry();
  const stored = "message M {\n  optional string c = 3;\n  oneof o {\n    int32 a = 1;\n  }\n}\n";
  store(registry, "s", 7, body(`syntax = "proto2";\n\n${stored}`));
  const original = 'message M { oneof o { int32 a = 1; } optional string c = 3 [default = ""]; }';
  await expectFound(registry, body(original), 7, query);
  expect(await registry.call("POST", `/subjects/s${query}`, body(original.replace("c =", "d =")))).toMatchObject([
    404,
    {},
  ]);
});

test("SR57 a copied schema is found with its references, and not with others", async () => {
  const registry = new MemoryRegistry();
  for (const [at, subject] of ["money", "other"].entries()) store(registry, subject, at + 1, body("message Money {}"));
  const bill = (subject: string) =>
    body(proto('import "m.proto"; message Bill { Money sum = 1; }'), [{ name: "m.proto", subject, version: 1 }]);
  store(registry, "s", 7, bill("money"));
  await expectFound(registry, bill("money"), 7);
  expect(await registry.call("POST", "/subjects/s", bill("other"))).toMatchObject([404, {}]);
});

test("SR57 a file with other message indexes gets a version of its own", async () => {
  const registry = new MemoryRegistry();
  const [map, nested] = ["map<string, string> tags = 1;", "message Paid {} message Sent {}"];
  store(registry, "s", 7, body(proto(`message Event { ${map} ${nested} }`)));
  const moved = body(proto(`message Event { ${nested} ${map} }`));
  expect(await registry.call("POST", "/subjects/s", moved)).toMatchObject([200, { id: 7 }]);
  expect(await registry.call("POST", "/subjects/s/versions", moved)).toEqual([200, { id: 8 }]);
});

test("SR54 SR55 the text gives Java clients the message indexes that they wrote", async () => {
  const registry = new MemoryRegistry();
  const stored = async (subject: string, members: string, query = "") => {
    await registry.call("POST", `/subjects/${subject}/versions${query}`, body(proto(`message Event { ${members} }`)));
    const [, version] = await registry.call("GET", `/subjects/${subject}/versions/1`);
    return (version as { schema: string }).schema;
  };
  const field = "repeated .Event.TagsEntry tags = 1;";
  const entry = "message TagsEntry { option map_entry = true; string key = 1; string value = 2; }";
  expect(await stored("a", `${field} ${entry} message Paid {}`)).toMatch(/message TagsEntry.*message Paid/s);
  expect(await stored("b", `${field} message Paid {} ${entry}`)).toMatch(/message Paid.*map<string, string> tags/s);
  const normalized = await stored("c", "map<string, string> tags = 1; message Paid {}", "?normalize=true");
  expect(normalized).toMatch(/message Paid.*map<string, string> tags/s);
});

test("SR54 normalization ignores the order of fields and the spelling of options", async () => {
  const registry = new MemoryRegistry();
  const file = (members: string) => body(proto(`import "confluent/meta.proto"; message M { ${members} }`));
  const one = file('int32 b = 2; int32 a = 1 [(confluent.field_meta) = { tags: "x" doc: "y" }]; reserved 4, 3;');
  const other = file(
    'reserved 3 to 4; int32 a = 1 [(.confluent.field_meta) = { doc: "y", tags: ["x"] }]; int32 b = 0x2;',
  );
  await registry.call("POST", "/subjects/s/versions?normalize=true", one);
  await expectFound(registry, other, 1, "?normalize=true");
  expect(await registry.call("POST", "/subjects/s", one)).toMatchObject([404, {}]);
});
