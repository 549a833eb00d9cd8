/** `vitrine/streams` as users install it, and the examples of its manual. */
import { join, relative } from "node:path";
import { buildLibrary } from "@vitrine/app-vitrine/build-library";
import { expect, test } from "vitest";
import { followPage } from "../../fixtures/browser/follow-page.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { codeBlocks, pageText } from "../../fixtures/manual/manual-blocks.ts";
import type { UserProject } from "../../fixtures/manual/user-project.ts";
import { ROOT, runCommand } from "../../tools/run-command.ts";

const SERVER_PACKAGE = /^(?:broker|coordinators|metadata|raft|replication|storage|http-[a-z]+)$/;
const TSC_FLAGS = "--ignoreConfig --noEmit --strict --module nodenext --target es2022 --lib esnext --types node";
/** The names of `shop.mts` that the excerpts after it use. */
const EXCERPTS_PREAMBLE = `import { KafkaStreams, QueryableStoreTypes } from "vitrine/streams";
import { topology } from "./shop-topology.mts";
const config = { applicationId: "shop", bootstrapServers: "127.0.0.1:9092" };
declare const app: KafkaStreams;`;

const examplesOf = (page: string) => codeBlocks(page).flatMap(({ language, code }) => (language === "ts" ? code : []));

/** The first example has the imports. Each other one gets its own scope. */
function programOf(page: string): string {
  const [preamble, ...examples] = examplesOf(page);
  return [preamble, ...examples.map((code) => `{\n${code}}`)].join("\n");
}

export function testStreamsPackage(current: () => UserProject): void {
  test("the streams tutorial works as printed", async () => {
    const ports = await freePorts(2);
    const blocks = codeBlocks("streams.md").map(({ language, code }) => ({
      language,
      code: code.replaceAll(/\b300([12])\b/g, (_port, instance: string) => String(ports[Number(instance) - 1])),
    }));
    const page = await followPage(current(), blocks);
    expect(page.outputOf("node --test")).toMatch(/pass 1\n/);
  });

  test("the examples of the streams operators pass their assertions", async () => {
    expect(examplesOf("streams-operators.md").length).toBeGreaterThan(10);
    current().write("operators.mts", programOf("streams-operators.md"));
    await current().run("node operators.mts");
  });

  test("all streams examples have valid types, and so does a CommonJS program", async () => {
    const { named = [], excerpts = [] } = Object.groupBy(examplesOf("streams.md"), (code) =>
      code.startsWith("// ") ? "named" : "excerpts",
    );
    const files = new Map(named.map((code) => [/^\/\/ (\S+)/.exec(code)![1]!, code]));
    files.set("excerpts.mts", [EXCERPTS_PREAMBLE, ...excerpts.map((code) => `{\n${code}}`)].join("\n"));
    files.set("operators.mts", programOf("streams-operators.md"));
    files.set("word-count.cts", files.get("word-count.mts")!.replace("await ", "void "));
    for (const [name, code] of files) current().write(name, code);
    const flags = [...TSC_FLAGS.split(" "), "--allowImportingTsExtensions"];
    const roots = ["--typeRoots", join(ROOT, "node_modules/@types")];
    const run = await runCommand("tsc", [...flags, ...roots, ...files.keys()], { cwd: current().dir });
    expect(run.exitCode, run.output).toBe(0);
  });

  test("the streams settings table lists exactly the accepted settings", async () => {
    const script = `new (require("vitrine/streams").KafkaStreams)(null, { "?": 1 })`;
    const { stderr } = await current().run(`node -e '${script}'`, 1);
    const accepted = /^TopologyError: unknown setting \?; the settings are (.*)$/m.exec(stderr)![1]!.split(", ");
    const table = pageText("streams.md#settings");
    const listed = table.match(/^\| `[^|]+/gm)!.flatMap((cell) => cell.match(/\w+/g)!);
    expect(listed.toSorted()).toEqual(accepted.toSorted());
  });

  test("streams has the same exports with import and with require", async () => {
    const script = `import("vitrine/streams").then((esm) =>
      console.log(JSON.stringify([esm, require("vitrine/streams")].map((entry) => Object.keys(entry).sort()))))`;
    const { stdout, stderr } = await current().run(`node --no-experimental-require-module -e '${script}'`);
    const [imported, required] = JSON.parse(stdout) as string[][];
    expect(imported).toContain("KafkaStreams");
    expect(required).toEqual(imported);
    expect(stderr).toBe("");
  });

  test("the streams bundle has no broker or HTTP server code", async () => {
    const modules = (await buildLibrary(join(current().dir, "bundle"), "streams")).map((id) => relative(ROOT, id));
    const packages = new Set(modules.flatMap((path) => /^packages\/([^/]+)/.exec(path)?.[1] ?? []));
    expect([...packages]).toContain("kafka-client");
    expect([...packages].filter((name) => SERVER_PACKAGE.test(name))).toEqual([]);
    expect(modules.filter((path) => path.startsWith("apps/") || path.includes("fastify"))).toEqual([]);
  });
}
