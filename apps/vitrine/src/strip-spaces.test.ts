import { expect, test } from "vitest";
import { stripSemicolons, stripSpaces } from "./strip-spaces.ts";

test.each([
  ["function add(a, b) {\n\treturn a + +b;\n}\n", "function add(a,b){\nreturn a+ +b;\n}\n"],
  ["if (a < b - -1 && c-- > d * g) e += f / 2;", "if(a<b- -1&&c-- >d*g)e+=f / 2;"],
  ['const text = "é, 😀 = (b)", next = 1;', 'const text="é, 😀 = (b)",next=1;'],
  ["const text = `a, \n\t${f(1, ` ( `)} = b`;", "const text=`a, \n\t${f(1,` ( `)} = b`;"],
  ["const found = /[ ,] (a)/.test(b) ? .5 : 1;", "const found=/[ ,] (a)/.test(b)?.5:1;"],
  ["const A = class { };", "const A=class {};"],
  ["#!/usr/bin/env node\nrun( );", "#!/usr/bin/env node\nrun();"],
  ["// node_modules/.pnpm/ws@8/node_modules/ws/index.js\nrun();", "// ws/index.js\nrun();"],
])("strips %j", (code, stripped) => {
  expect(stripSpaces("file.js", code)).toBe(stripped);
});

test("rejects invalid code", () => {
  expect(() => stripSpaces("file.js", "const = ;")).toThrow("file.js is not valid JavaScript");
});

test.each([
  ["a();\nif(b){\nthrow c;\n}", "a()\nif(b){\nthrow c\n}"],
  ["a();\n[b]=c;\n(d)();", null],
  ["{\nwhile(a());\n}", null],
  ["a(`b;\n}`);", null],
])("only implied semicolons are removed from %j", (code, expected) => {
  expect(stripSemicolons("a.js", code)).toBe(expected ?? code);
});
