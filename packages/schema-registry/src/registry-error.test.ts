import { beforeAll, expect, test } from "vitest";
import { MemoryRegistry } from "../test/memory-registry.ts";

const registry = new MemoryRegistry();
const FIXED = { schema: '{"type":"fixed","name":"F","size":1}' };
const INT = { schema: '"int"' };

beforeAll(async () => {
  for (const subject of ["a", "deleted", "frozen", ":.test:a"])
    await registry.call("POST", `/subjects/${subject}/versions`, FIXED);
  const references = [{ name: "F", subject: "a", version: 1 }];
  await registry.call("POST", "/subjects/user/versions", { schema: '["F"]', references });
  await registry.call("DELETE", "/subjects/deleted");
  await registry.call("PUT", "/mode/frozen", { mode: "READONLY" });
  await registry.call("PUT", "/mode/imported", { mode: "IMPORT" });
});

test.each<[method: "GET" | "POST" | "PUT" | "DELETE", path: string, code: number, start: string, body?: object]>([
  ["POST", "/subjects/b", 40401, "Subject 'b' not found.", INT],
  ["GET", "/subjects/b/versions/latest", 40401, "Subject 'b' not found."],
  ["GET", "/subjects/a/versions/2", 40402, "Version 2 not found."],
  ["GET", "/schemas/ids/9", 40403, "Schema 9 not found"],
  ["POST", "/subjects/a", 40403, "Schema not found", INT],
  ["DELETE", "/subjects/deleted", 40404, "Subject 'deleted' was soft deleted."],
  ["DELETE", "/subjects/user?permanent=true", 40405, "Subject 'user' was not deleted first"],
  ["DELETE", "/subjects/deleted/versions/1", 40406, "Subject 'deleted' Version 1 was soft deleted."],
  ["DELETE", "/subjects/user/versions/1?permanent=true", 40407, "Subject 'user' Version 1 was not deleted first"],
  ["GET", "/config/a", 40408, "Subject 'a' does not have subject-level compatibility configured"],
  ["GET", "/mode/a", 40409, "Subject 'a' does not have subject-level mode configured"],
  ["POST", "/subjects/a/versions", 409, "Schema being registered is incompatible with an earlier schema", INT],
  ["POST", "/subjects/a/versions", 42201, "Invalid schema", { schema: "{" }],
  ["GET", "/subjects/a/versions/0", 42202, "The specified version '0' is not a valid version id."],
  ["PUT", "/config", 42203, "Invalid compatibility level.", { compatibility: "SOME" }],
  ["PUT", "/mode", 42204, "Invalid mode.", { mode: "SOME" }],
  ["PUT", "/mode", 42205, "Cannot import since found existing subjects", { mode: "IMPORT" }],
  ["POST", "/subjects/frozen/versions", 42205, "Subject frozen is in read-only mode", INT],
  ["POST", "/subjects/b/versions", 42205, "Subject b is not in import mode", { ...INT, id: 9 }],
  ["DELETE", "/subjects/a", 42206, "One or more references exist to the schema"],
  ["POST", "/subjects/imported/versions", 42207, "Overwrite new schema with id 1", { ...INT, id: 1 }],
  ["DELETE", "/contexts/.test", 42211, "The specified context '.test' is not empty."],
])("SR11 %s %s fails with %i: %s", async (...[method, path, code, start, body]) => {
  const [, response] = await registry.call(method, path, body);
  const { error_code, message } = response as { error_code: number; message: string };
  expect([error_code, message.slice(0, start.length)]).toEqual([code, start]);
});
