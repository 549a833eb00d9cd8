/** JSON Schema validation against Python's jsonschema, on seeded schemas and values in every draft. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { parseSchemaText, InvalidValue } from "@vitrine/formats/codecs";
import { expect, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { DRAFT_URIS, generatedCases } from "../../references/comparisons/json-schema/generated-cases.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { ROOT } from "../../tools/run-command.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const SCHEMAS_PER_DRAFT = 600;

describeWith(findPython(), "JSON Schema against Python's jsonschema", ({ program }) => {
  test.each([...DRAFT_URIS.keys()])("SR43 draft %d accepts and rejects the same values", (draft) => {
    const cases = generatedCases(draft, SEED, SCHEMAS_PER_DRAFT);
    const { stdout, stderr, status } = spawnSync(
      program,
      [join(ROOT, "e2e/references/comparisons/json-schema/validate.py")],
      {
        input: cases.map((one) => JSON.stringify(one)).join("\n"),
        encoding: "utf8",
      },
    );
    expect(status, stderr).toBe(0);
    const lines = stdout.trim().split("\n");
    const results = cases.flatMap(({ schema, references, values }, at) => {
      const parsed = parseSchemaText("JSON", schema, references);
      if (typeof parsed === "string") throw new Error(`${schema}: ${parsed}`);
      const expected = JSON.parse(lines[at]!) as readonly (boolean | string)[];
      return values.map((value, index) => {
        const encoded = parsed.encodeText!(value);
        const error = encoded instanceof InvalidValue ? encoded.detail : null;
        return { schema, references, value, error, isValid: expected[index] };
      });
    });
    const different = results.filter(({ error, isValid }) => (error === null) !== isValid);
    const shortest = different.toSorted((a, b) => a.schema.length - b.schema.length).slice(0, 3);
    expect(shortest, `${different.length} of ${results.length} differ`).toEqual([]);
    expect(results.filter(({ error }) => error?.includes("schema itself"))).toEqual([]);
    const validShare = results.filter(({ isValid }) => isValid === true).length / results.length;
    expect(validShare).toBeGreaterThan(0.3);
    expect(validShare).toBeLessThan(0.8);
  });
});
