/** Node loads this module from its source here. In a whole tier, the connector thread gets it from the bundle. */
import { expect, test } from "vitest";
import { checkPipeline } from "./check-pipeline.ts";
import type { PartUse } from "./thread-calls.ts";

const ERRORS = { tolerate: false, retryTimeoutMs: 0, retryDelayMaxMs: 1, log: false };

const converter = (part: string, name: string, settings: Record<string, string> = {}): PartUse => ({
  within: `${part}.converter`,
  plugin: { name, module: null },
  settings: new Map(Object.entries(settings)),
});

test.each(["key", "value", "header"])("an invalid setting is reported for the %s converter only", async (part) => {
  const { errors, uses } = await checkPipeline({
    key: converter("key", "ByteArrayConverter"),
    value: converter("value", "ByteArrayConverter"),
    header: converter("header", "ByteArrayConverter"),
    [part]: converter(part, "JsonConverter", { "decimal.format": "roman" }),
    transforms: [],
    errors: ERRORS,
  });
  expect(errors).toEqual([{ setting: `${part}.converter`, message: expect.stringContaining("roman") }]);
  expect(uses.filter((name) => name.endsWith("decimal.format"))).toEqual([`${part}.converter.decimal.format`]);
});
