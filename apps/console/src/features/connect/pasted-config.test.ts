import { expect, test } from "vitest";
import { parsePastedConfig } from "./pasted-config.ts";

const config = String.raw`"id": 9223372036854775807, "on": true, "empty": "", "none": null, "__proto__": "a\nb"`;

test.each([` {"name": "n", ${config}}`, `{"name": "n", "config": {${config}}, "tasks": []}`])(
  "%s is read exactly",
  (text) => {
    expect(parsePastedConfig(text)).toEqual(
      new Map([
        ["name", "n"],
        ["id", "9223372036854775807"],
        ["on", "true"],
        ["empty", ""],
        ["__proto__", "a\nb"],
      ]),
    );
  },
);

test.each([
  ["{", "Invalid JSON"],
  ["[]", "JSON object"],
  ['{"topics": ["a"]}', "setting topics"],
])("%s is rejected", (text, error) => {
  expect(parsePastedConfig(text)).toEqual({ error: expect.stringContaining(error) });
});
