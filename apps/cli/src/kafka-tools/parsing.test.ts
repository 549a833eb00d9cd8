import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { Arguments } from "./arguments.ts";
import { parseConfigList, parseScramCredential } from "./config-arguments.ts";
import { readLines } from "./line-reader.ts";

const OPTIONS = ["topic|t NAME", "topics-with-overrides", "partitions COUNT", "state [STATE]", "list"];
const parse = (line: string) => new Arguments(line.split(" "), OPTIONS).entries.map(({ name, value }) => [name, value]);

test.each([
  ["--topic=a=b", [["topic", "a=b"]]],
  ["-t a", [["topic", "a"]]],
  ["--partition -1", [["partitions", "-1"]]],
  ["--state Empty", [["state", "Empty"]]],
  [
    "--state -list stray",
    [
      ["state", ""],
      ["list", ""],
    ],
  ],
])("KT1 KT2 parses %s", (line, entries) => expect(parse(line)).toEqual(entries));

test.each([
  ["--topic --list", "--topic needs a value"],
  ["--list=false", "--list takes no value"],
  ["--top a", "--top is ambiguous; use --topic or --topics-with-overrides"],
  ["--password=secret", "--password is not supported"],
  ["-l", "-l is not supported"],
  ["--zookeeper zk:2181", "--bootstrap-server"],
])("KT1 KT2 rejects %s", (line, message) => expect(() => parse(line)).toThrow(message));

test("KT3 splits a config list outside brackets, and leaves a password intact", () => {
  expect(parseConfigList("a=1, b=[x,y],c=,d=[password=p[=]q]")).toEqual([
    ["a", "1"],
    ["b", "x,y"],
    ["c", ""],
    ["d", "password=p[=]q"],
  ]);
  expect(() => parseConfigList("cleanup.policy=compact,delete")).toThrow("key=value");
  expect(parseScramCredential("M", "iterations=8192,password=a,b=")).toEqual({ iterations: 8192, password: "a,b=" });
  expect(parseScramCredential("M", "password=a,iterations=8192")).toEqual({ iterations: 8192, password: "a" });
});

async function linesOf(chunks: Buffer[]): Promise<string[]> {
  return (await Array.fromAsync(readLines(Readable.from(chunks)))).flat().map((line) => line.toString("latin1"));
}

test("KT4 lines do not depend on where chunks end", async () => {
  const input = Buffer.from("a\r\n\n\xff\0\rlast", "latin1");
  for (let at = 1; at < input.length; at++)
    expect(await linesOf([input.subarray(0, at), input.subarray(at)])).toEqual(["a", "", "\xff\0", "last"]);
});

test("KT4 input without line ends is not buffered indefinitely", async () => {
  await expect(linesOf(Array<Buffer>(33).fill(Buffer.alloc(1 << 20)))).rejects.toThrow("exceeds 32 MiB");
});
