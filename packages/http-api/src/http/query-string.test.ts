import { expect, test } from "vitest";
import { NOT_UTF8, parseQueryString } from "./query-string.ts";

test.each([
  ["Zo%C3%AB+1", "Zoë 1"],
  ["50%+Zo%C3%AB", "50% Zoë"],
  ["50%+Zo%c3%ab", "50% Zoë"],
  ["%2F%2f%zz%4", "//%zz%4"],
  ["%25%41%", "%A%"],
  ["Zo%EB", NOT_UTF8],
  ["Zo%eb", NOT_UTF8],
])("escapes in either case are decoded, also beside a literal percent sign: %s", (text, key) => {
  expect({ ...parseQueryString(`key=${text}&other=1`) }).toEqual({ key, other: "1" });
});
