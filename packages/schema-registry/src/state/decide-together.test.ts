import { UNSECURED } from "@vitrine/http-server";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MemoryRegistry } from "../../test/memory-registry.ts";
import { RegistryError } from "../registry-error.ts";
import { listSchemas } from "../rest/schema-routes.ts";
import { SubjectAccess } from "../rest/subject-access.ts";
import { changeSettings } from "./settings.ts";
import { type Decide, decideTogether } from "./decide-together.ts";
import { register } from "./register.ts";
import { deleteSubject } from "./remove.ts";

const subjects = fc.constantFrom("a", "b", ":.test:a");
const fields = fc.subarray(["x", "y", "z"]);
const isRequired = fc.boolean();

/** Few subjects, so that many changes depend on earlier ones. */
const changes = fc.array(
  fc.oneof(
    {
      weight: 8,
      arbitrary: fc
        .tuple(subjects, fields, isRequired)
        .map(([subject, names, required]) => added(subject, names, required)),
    },
    subjects.map(
      (subject): Decide<unknown> =>
        (registry) =>
          deleteSubject(registry, subject, false),
    ),
    subjects.map(
      (subject): Decide<unknown> =>
        (registry) =>
          deleteSubject(registry, subject, true),
    ),
    subjects.map(
      (subject): Decide<unknown> =>
        (registry) =>
          changeSettings(registry, subject, { compatibilityLevel: "NONE" }),
    ),
  ),
  { minLength: 2, maxLength: 12 },
);

function added(subject: string, names: readonly string[], required: boolean): Decide<unknown> {
  const text = JSON.stringify({
    type: "record",
    name: "Order",
    fields: names.map((name) => ({ name, type: "int", ...(required ? {} : { default: 0 }) })),
  });
  const content = { type: "AVRO", text, references: [], metadata: null, ruleSet: null } as const;
  return (registry) => register(registry, { subject, content, normalize: undefined, id: null, version: null });
}

const shown = (outcome: unknown) => (outcome instanceof RegistryError ? outcome.code : outcome);

/** Calls the handler of `GET /schemas?deleted=true` directly: thousands of HTTP requests would slow the test down. */
const schemasOf = (registry: MemoryRegistry) =>
  listSchemas({
    access: new SubjectAccess(UNSECURED),
    registry,
    clusterId: "cluster",
    query: new URLSearchParams("deleted=true"),
    acceptsUnknownProperties: false,
    context: ".",
    part: () => "",
    body: () => ({}),
  });

test("SR26 changes that are written together have the outcomes that they have one by one", async () => {
  let together = 0;
  await fc.assert(
    fc.property(changes, async (all) => {
      const oneByOne = new MemoryRegistry();
      const expected: unknown[] = [];
      for (const decide of all) expected.push(shown(await oneByOne.change(decide)));

      const registry = new MemoryRegistry();
      const outcomes: unknown[] = [];
      while (outcomes.length < all.length) {
        const before = await schemasOf(registry);
        const decided = decideTogether(registry.known, all.slice(outcomes.length));
        expect(await schemasOf(registry)).toEqual(before);
        if (decided.records.length > 1) together++;
        for (const record of decided.records) registry.write(record);
        outcomes.push(...decided.outcomes.map(shown));
      }
      expect(outcomes).toEqual(expected);
      expect(registry.written).toEqual(oneByOne.written);
    }),
    { numRuns: 500 },
  );
  expect(together).toBeGreaterThan(100);
});
