import { expect, test } from "vitest";
import { checkConfigValue, isCanonicalFormOf, parseConfigValue, type ConfigDef } from "./config-def.ts";

const def = (type: ConfigDef["type"], more: Partial<ConfigDef> = {}): ConfigDef => ({
  name: "a.setting",
  type,
  default: null,
  doc: "",
  ...more,
});

/** The values that Apache Kafka 4.3 reported after these were set on a topic; null if it rejected them. */
const POLICY = def("list", { oneOf: ["compact", "delete"] });
test.each<[ConfigDef, string, string | null]>([
  [def("boolean"), "True", "true"],
  [def("boolean"), " FALSE ", "false"],
  [def("boolean"), "yes", null],
  [def("boolean"), "", null],
  [def("long"), " 60000 ", "60000"],
  [def("long"), "+60000", "60000"],
  [def("long"), "060000", "60000"],
  [def("long"), "-1", "-1"],
  [def("long"), "6e4", null],
  [def("long"), "60_000", null],
  [def("long"), "0x10", null],
  [def("long"), "1.5", null],
  [def("long"), "+", null],
  [def("long"), " ", null],
  [def("long"), "9223372036854775807", "9223372036854775807"],
  [def("long"), "9223372036854775808", null],
  [def("int"), "2147483648", null],
  [def("short"), "32768", null],
  [def("int", { min: 1 }), "0", null],
  [def("double"), " 0.5 ", "0.5"],
  [def("double"), ".5", "0.5"],
  [def("double"), "5e-1", "0.5"],
  [def("double"), "0.5d", "0.5"],
  [def("double"), "1", "1.0"],
  [def("double"), "0.00001", "1.0E-5"],
  [def("double"), "25000000", "2.5E7"],
  [def("double", { max: 1 }), "1.5", null],
  [def("string", { oneOf: ["gzip"] }), " gzip ", "gzip"],
  [def("string", { oneOf: ["gzip"] }), "GZIP", null],
  [def("string"), "\u00a0a", "\u00a0a"],
  [POLICY, "compact, delete", "compact,delete"],
  [POLICY, "compact,compact", "compact"],
  [POLICY, "", ""],
  [POLICY, "compact,", null],
  [POLICY, "Delete", null],
])("%j, typed as %j, is %j", (setting, input, value) => {
  const parsed = parseConfigValue(setting, input);
  expect(parsed.ok ? parsed.value : null).toBe(value);
  expect(checkConfigValue(setting, input) === null).toBe(value !== null);
  if (value !== null) {
    expect(parseConfigValue(setting, value)).toEqual(parsed);
    expect(isCanonicalFormOf(value, input)).toBe(true);
  }
});

test("the error message fits in a response, however long the value is", () => {
  const input = "x".repeat(32_767);
  expect(checkConfigValue(def("long"), input)!.length).toBeLessThan(400);
});

test("a stored value is compared with the input in canonical form", () => {
  expect(isCanonicalFormOf("60000", "60001")).toBe(false);
  expect(isCanonicalFormOf("true", "false")).toBe(false);
  expect(isCanonicalFormOf("", " ")).toBe(true);
});
