import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

const SCHEMA = `edition = "2023";

message Node {
  Node child = 1 [features.message_encoding = DELIMITED];
}
`;

/** It needs a new process, whose libraries have compiled nothing yet. Each write to a cache acts as a timeout. */
const PROGRAM = `
const { parseSchemaText } = await import(process.argv[1]);
const { set } = WeakMap.prototype;
const interrupted = new Set();
WeakMap.prototype.set = function (key, value) {
  set.call(this, key, value);
  const place = key.typeName + new Error().stack.split("\\n")[2];
  if (key.typeName === undefined || interrupted.has(place)) return this;
  interrupted.add(place);
  throw new Error("interrupted");
};
const finished = (work) => {
  for (;;)
    try {
      const size = interrupted.size;
      const result = work();
      if (interrupted.size === size) return result;
    } catch (error) {
      if (error.message !== "interrupted") throw error;
    }
};
const parse = (text) => finished(() => parseSchemaText("PROTOBUF", text, []));
const schema = parse(process.argv[2]);
console.log(JSON.stringify([schema.text, parse(finished(() => schema.formatted("serialized"))).text]));`;

test("SR60 an interrupted first use of the Protobuf library does not damage later schemas", () => {
  const formats = new URL("../codecs.ts", import.meta.url).href;
  const output = execFileSync(process.execPath, ["--input-type=module", "--eval", PROGRAM, formats, SCHEMA]);
  expect(JSON.parse(output.toString())).toEqual([SCHEMA, SCHEMA]);
});
