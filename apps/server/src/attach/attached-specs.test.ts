import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { parseServers } from "@vitrine/kafka-client/network-engine/client-properties";
import { parseAttached, parseAttachFlags } from "./attached-specs.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-specs-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const file = (name: string) => {
  const path = join(dir, name);
  writeFileSync(path, "security.protocol=PLAINTEXT\n");
  return path;
};

test("a single cluster needs no name; several have names, distinct colours and separate files", () => {
  expect(parseAttached(["a:9092,b"], {})).toEqual({
    ok: true,
    value: [
      {
        name: null,
        colour: null,
        bootstrap: [
          { host: "a", port: 9092 },
          { host: "b", port: 9092 },
        ],
        commandConfig: null,
        readOnly: false,
      },
    ],
  });
  const [all, own] = [file("all.properties"), file("own.properties")];
  const several = parseAttached(["production=a", "staging=b", "old=c", "test=d"], {
    commandConfig: [all, `old=${own}`],
    colour: ["test=purple"],
  });
  expect(several.ok && several.value.map(({ name, colour, commandConfig }) => [name, colour, commandConfig])).toEqual([
    ["production", "red", all],
    ["staging", "blue", all],
    ["old", "green", own],
    ["test", "purple", all],
  ]);
  const withLocal = parseAttachFlags(["a=x", "b=y"], {});
  expect(withLocal.ok && withLocal.value.map(({ colour }) => colour)).toEqual(["blue", "orange"]);
});

test.each([
  [["a:9092", "b:9092"], {}, "Each cluster needs a name when several are served, such as prod=a:9092."],
  [["a=x", "a=y"], {}, "The cluster name a is already in use"],
  [["a/b=x"], {}, "Invalid cluster name in a/b=x: use up to 60 letters"],
  [["a=x:99999"], {}, "host:9092"],
  [["a=x"], { colour: ["b=red"] }, "--colour refers to b, but no attached cluster has that name."],
  [["a=x"], { colour: ["a=mauve"] }, "--colour must be one of blue, green"],
  [["a=x"], { commandConfig: ["/nowhere/x.properties"] }, "--command-config /nowhere/x.properties cannot be read"],
])("%j with %j is rejected", (clusters, raw, message) => {
  expect(parseAttached(clusters, raw)).toEqual({ ok: false, message: expect.stringContaining(message) as string });
});

test("clusters attached to a local cluster need names other than local", () => {
  expect(parseAttachFlags(["x:9092"], {})).toMatchObject({ ok: false });
  expect(parseAttachFlags(["local=x:9092"], {})).toMatchObject({ ok: false });
});

test("--read-only applies to every attached cluster, and is rejected without one", () => {
  expect(parseAttachFlags(["a=x", "b=y"], { readOnly: true })).toMatchObject({
    value: [{ readOnly: true }, { readOnly: true }],
  });
  expect(parseAttachFlags([], { readOnly: true })).toMatchObject({ ok: false });
});

test.each([
  ["[::1]:9093", [{ host: "::1", port: 9093 }]],
  ["SASL_SSL://kafka:9094", [{ host: "kafka", port: 9094 }]],
  ["a b", null],
  ["", null],
])("bootstrap servers %j", (text, servers) => expect(parseServers(text)).toEqual(servers));
