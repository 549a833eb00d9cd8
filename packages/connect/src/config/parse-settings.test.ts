import { expect, test } from "vitest";
import { type SettingDefs, unsupportedSetting } from "../plugin/setting.ts";
import { definedNames, describeSettings, listedSettings } from "../thread/describe-plugin.ts";
import { parseSettings, taskSettings } from "./parse-settings.ts";

const DEFS = {
  mode: { type: "string", doc: "The mode.", default: "insert", oneOf: ["insert", "upsert"] },
  operations: { type: "list", doc: "The operations.", default: [], oneOf: ["c", "u"] },
  separator: { type: "string", doc: "The separator.", default: ",", keepsWhiteSpace: true },
  "mask.N": { type: "list", doc: "Columns to mask.", default: null, namePattern: /^mask\.\d+$/ },
  filter: unsupportedSetting("use the Filter transform", "none"),
} as const satisfies SettingDefs;

const parse = (given: Record<string, string>) => parseSettings(DEFS, new Map(Object.entries(given)));

test("CN29 enumerated values match in any case", () => {
  expect(parse({ mode: " UPSERT", operations: "C, u" }).config).toMatchObject({
    mode: "upsert",
    operations: ["c", "u"],
  });
  expect([...parse({ mode: "merge" }).errors.keys()]).toEqual(["mode"]);
});

test("CN29 white space is preserved where it is data", () => {
  expect(parse({ separator: "\t" }).config.separator).toBe("\t");
});

test("CN29 an unsupported setting is rejected unless its value changes nothing", () => {
  expect(parse({ filter: "id > 5" }).errors.get("filter")).toEqual([
    "Invalid value id > 5 for configuration filter: not supported; use the Filter transform",
  ]);
  expect(parse({ filter: "NONE" }).errors.size).toBe(0);
  expect(parse({ filter: "" }).errors.size).toBe(0);
});

test("a family of settings collects every matching name, and is not listed in forms", () => {
  const given = { "mask.3": "a,b", "mask.12": "c", "mask.x": "d" };
  expect(Object.fromEntries(parse(given).config["mask.N"])).toEqual({ "mask.3": ["a", "b"], "mask.12": ["c"] });
  const described = describeSettings(DEFS);
  expect(definedNames(described, new Map(Object.entries(given)))).toEqual([
    "mode",
    "operations",
    "separator",
    "mask.3",
    "mask.12",
    "filter",
  ]);
  expect(listedSettings(described).map(({ name }) => name)).toEqual(["mode", "operations", "separator"]);
});

test("a stored task starts despite an unsupported setting, but not with an invalid value", () => {
  expect(taskSettings(DEFS, new Map([["filter", "odd"]]))).toMatchObject({ mode: "insert", filter: null });
  expect(() => taskSettings(DEFS, new Map([["mode", "merge"]]))).toThrow("Invalid value merge for configuration mode");
});
