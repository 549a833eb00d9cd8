/**
 * Enforces the architecture: allowed imports between packages, APIs that state machines must not use, and content that
 * no file may contain.
 */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("..", import.meta.url));

/** What each package may import of ours. `types` and `batch` are the pure entries of protocol. */
const MAY_IMPORT: Readonly<Record<string, readonly string[]>> = {
  "packages/core": [],
  "packages/api": ["@vitrine/core", "@vitrine/formats/decimal", "@vitrine/formats/json"],
  "packages/security": ["@vitrine/core"],
  "packages/security/src/authentication": ["@vitrine/core"],
  "packages/security/src/certificates": ["@vitrine/core"],
  "packages/formats": ["@vitrine/core"],
  "packages/storage/src/log": ["@vitrine/core"],
  "packages/protocol": ["@vitrine/core"],
  // Its cleaner thread looks into records.
  "packages/storage/src/sqlite": ["core", "log", "protocol", "protocol/copy-into", "protocol/crc32c"].map(
    (name) => `@vitrine/${name}`,
  ),
  "packages/raft": ["@vitrine/core", "@vitrine/storage/log", "@vitrine/protocol/types", "@vitrine/protocol/batch"],
  "packages/metadata": ["@vitrine/core", "@vitrine/security", "@vitrine/protocol/types"],
  "packages/replication": [
    "@vitrine/core",
    "@vitrine/storage/log",
    "@vitrine/protocol/types",
    "@vitrine/protocol/batch",
  ],
  "packages/coordinators/src/group": ["@vitrine/core", "@vitrine/protocol/types"],
  "packages/coordinators/src/transaction": ["@vitrine/core", "@vitrine/protocol/types"],
  "packages/coordinators/src/share-partition": ["@vitrine/core", "@vitrine/protocol/types"],
  "packages/broker": [
    "core",
    "share-partition",
    "group-coordinator",
    "transaction-coordinator",
    "log",
    "raft",
    "metadata",
    "replication",
    "protocol",
    "protocol/types",
    "protocol/batch",
    "protocol/copy-into",
    "security",
    "api",
  ].map((name) => `@vitrine/${name}`),
  "packages/kafka-client/src/group-member": ["@vitrine/core", "@vitrine/protocol", "@vitrine/protocol/types"],
  "packages/kafka-client/src/engine": ["@vitrine/core", "@vitrine/protocol/types"],
  "packages/broker/src/embedded-engine": ["core", "broker", "engine", "metadata", "protocol/types"].map(
    (name) => `@vitrine/${name}`,
  ),
  "packages/operations": ["core", "api", "engine", "group-member", "kafka-client", "protocol/types"].map(
    (name) => `@vitrine/${name}`,
  ),
  "packages/queues": ["core", "api", "engine", "kafka-client", "operations", "protocol", "protocol/types"].map(
    (name) => `@vitrine/${name}`,
  ),
  "packages/operations/src/move": ["core", "engine", "engine-kafka", "kafka-client"].map((name) => `@vitrine/${name}`),
  "packages/kafka-client/src/network-engine": [
    "certificates",
    "core",
    "engine",
    "kafka-connections",
    "protocol",
    "protocol/types",
  ].map((name) => `@vitrine/${name}`),
  "packages/kafka-client": ["core", "engine", "group-member", "protocol", "protocol/types"].map(
    (name) => `@vitrine/${name}`,
  ),
  "packages/streams": [
    "core",
    "api",
    "engine",
    "engine-kafka",
    "group-member",
    "kafka-client",
    "protocol",
    "formats/registry-client",
    "formats/codecs",
    "formats/json",
  ].map((name) => `@vitrine/${name}`),
  "packages/sql": [
    "core",
    "api",
    "engine",
    "http-server",
    "http-server/http2",
    "kafka-client",
    "protocol",
    "protocol/types",
    "formats/registry-client",
    "formats/codecs",
    "security",
    "streams",
    "streams/calendar",
    "streams/embedding",
    "streams/shared-engine",
    "streams/shared-serdes",
    "formats/json",
    "formats/lines",
    "formats/decimal-bytes",
  ].map((name) => `@vitrine/${name}`),
  "packages/connect": [
    "core",
    "http-server",
    "engine",
    "group-member",
    "kafka-client",
    "kafka-client/backoff",
    "protocol",
    "protocol/types",
    "formats/json",
    "formats/decimal",
    "formats/decimal-bytes",
  ].map((name) => `@vitrine/${name}`),
  "packages/schema-registry": [
    "core",
    "security",
    "http-server",
    "engine",
    "kafka-client",
    "protocol/types",
    "formats/budget",
    "formats/cells",
    "formats/codecs",
    "formats/frame",
    "formats/json",
    "formats/schema",
  ].map((name) => `@vitrine/${name}`),
  "packages/http-api/src/live-state": [
    "core",
    "api",
    "engine",
    "group-member",
    "kafka-client",
    "operations",
    "protocol/types",
  ].map((name) => `@vitrine/${name}`),
  "packages/http-server": ["core", "api", "security", "authentication", "certificates"].map(
    (name) => `@vitrine/${name}`,
  ),
  "packages/http-api": [
    "core",
    "api",
    "security",
    "authentication",
    "http-server",
    "engine",
    "live-client",
    "group-member",
    "kafka-client",
    "live",
    "operations",
    "protocol",
    "protocol/types",
    "protocol/batch",
    "queues",
    "formats/lines",
    "formats/csv",
  ].map((name) => `@vitrine/${name}`),
  // The client is for the mirror, which reads another cluster.
  "packages/connectors": [
    "core",
    "authentication",
    "connect/plugin",
    "engine",
    "engine-kafka",
    "kafka-client",
    "protocol/types",
    "formats/registry-client",
    "formats/codecs",
    "formats/json",
    "formats/decimal",
    "formats/decimal-bytes",
    "formats/lines",
    "formats/csv",
  ].map((name) => `@vitrine/${name}`),
  "packages/broker/src/listener": [
    "core",
    "broker",
    "security",
    "authentication",
    "certificates",
    "kafka-connections",
    "protocol",
    "protocol/types",
    "protocol/copy-into",
  ].map((name) => `@vitrine/${name}`),
  "packages/kafka-connections": ["core", "protocol", "protocol/types", "protocol/copy-into"].map(
    (name) => `@vitrine/${name}`,
  ),
  // Some scenarios need their own connections to the Kafka ports.
  "packages/operations/src/lab": [
    "core",
    "api",
    "engine",
    "kafka-client",
    "kafka-connections",
    "operations",
    "protocol",
    "protocol/types",
  ].map((name) => `@vitrine/${name}`),
  "packages/live-client": ["@vitrine/core", "@vitrine/api"],
  "packages/sim": [
    "core",
    "log",
    "broker",
    "raft",
    "metadata",
    "group-coordinator",
    "group-member",
    "replication",
    "protocol",
    "protocol/types",
    "protocol/batch",
  ].map((name) => `@vitrine/${name}`),
  "apps/console": [
    "@vitrine/core",
    "@vitrine/api",
    "@vitrine/security/acl",
    "@vitrine/live-client",
    "@vitrine/sql/language",
    "@vitrine/formats/csv",
  ],
};

/**
 * Deterministic machines: no Node, no clock, no timer, no promise, no random of their own. `tsconfig.pure.json` lists them, and compiles them
 * without Node's types; the last two read messages with protocol, whose codecs need those.
 */
const MACHINES = [
  ...(JSON.parse(readFileSync(join(ROOT, "tsconfig.pure.json"), "utf8")) as { include: string[] }).include.map(dirname),
  "packages/kafka-client/src/group-member",
  "packages/broker",
  "packages/connect/src/cluster",
  "packages/kafka-client/src/consumer/state",
  "packages/kafka-client/src/produce/state",
  "packages/sql/src/expressions",
  "packages/sql/src/catalog",
  "packages/sql/src/language",
  "packages/sql/src/planner",
  "packages/sql/src/topology",
  "packages/sql/src/views/changes/state",
  "packages/streams/src/bursts",
  "packages/streams/src/core",
  "packages/streams/src/dsl",
  "packages/streams/src/stores",
  "packages/streams/src/watermarks",
  "packages/streams/src/group/assignment",
];

const CLIENT_STACK = ["engine", "engine-kafka", "kafka-connections", "group-member", "kafka-client"];

const POISONED = [
  /\bfrom "(?:node:|fastify|better-sqlite3)/,
  /\bDate\.(?:now|parse|UTC)\b/,
  /\bnew Date\b/,
  /\bMath\.random\b/,
  /\bset(?:Timeout|Interval|Immediate)\(/,
  /\bqueueMicrotask\(/,
  /\bperformance\.\w/,
  /\b(?:globalThis\.)?crypto\.\w/,
  /\bprocess\.(?!exits)/,
  /\bnew Promise\b/,
  /\basync /,
  /\bawait /,
  /\bBuffer\./,
];

const SOURCE = /\.(?:ts|tsx)$/;

function filesUnder(directory: string): string[] {
  const found: string[] = [];
  for (const name of readdirSync(directory)) {
    if (["node_modules", "dist", ".cache", ".git", "test-results"].includes(name)) continue;
    const path = join(directory, name);
    if (statSync(path).isDirectory()) found.push(...filesUnder(path));
    else found.push(path);
  }
  return found;
}

const files = ["packages", "apps", "e2e"].flatMap((top) => filesUnder(join(ROOT, top)));
const sources = files.filter((path) => SOURCE.test(path)).map((path) => relative(ROOT, path));
const isTest = (path: string) => /\.(?:test|contract)\.ts$/.test(path) || /\/(?:test|testdata|bench)\//.test(path);
const isGenerated = (path: string) => path.includes("/gen/");
const text = (path: string) => readFileSync(join(ROOT, path), "utf8");
const withoutComments = (source: string) =>
  source.replaceAll(/\/\*[\s\S]*?\*\//g, "").replaceAll(/(^|\s)\/\/.*$/gm, "$1");
const commentsOf = (source: string) => (source.match(/\/\*[\s\S]*?\*\/|(?:^|\s)\/\/.*$/gm) ?? []).join("\n");
/** The rules that titles of tests and messages of checks begin with: "R21 R22 who knows no leader ...". */
const titlesOf = (source: string) =>
  (source.match(/(?<=["`])(?:[A-Z]{1,2}\d{1,2}:? )+(?=[a-zA-Z%$])/g) ?? []).join("\n");
const importsOf = (source: string) =>
  [...source.matchAll(/\bfrom\s+"([^"]+)"|\bimport\("([^"]+)"\)/g)].map((match) => match[1] ?? match[2]!);

/** Each cycle in the relative imports, as `a -> b -> a`. Type imports and dynamic imports count. */
function importCycles(): string[] {
  const cycles: string[] = [];
  const unvisited = new Set(sources);
  const stack: string[] = [];
  const visit = (path: string) => {
    if (stack.includes(path)) cycles.push([...stack.slice(stack.indexOf(path)), path].join(" -> "));
    if (!unvisited.delete(path)) return;
    stack.push(path);
    for (const name of new Set(importsOf(text(path)))) if (name.startsWith(".")) visit(join(dirname(path), name));
    stack.pop();
  };
  for (const path of sources) visit(path);
  return cycles;
}

describe("tidy", () => {
  test("no files import each other in a cycle", () => {
    expect(importCycles()).toEqual([]);
  });

  test("the server does not import the command line", () => {
    const imports = sources.filter((path) => path.startsWith("apps/server/")).flatMap((path) => importsOf(text(path)));
    expect(imports.filter((name) => /^commander$|^@vitrine\/app-cli|\/cli\/src\//.test(name))).toEqual([]);
  });

  test.each(Object.entries(MAY_IMPORT))("%s imports only what it may", (home, allowed) => {
    const wrong = sources
      .filter((path) => path.startsWith(`${home}/`) && !isTest(path))
      .flatMap((path) =>
        importsOf(text(path))
          .filter((name) => name.startsWith("@vitrine/") && !allowed.includes(name))
          .map((name) => `${path} imports ${name}`),
      );
    expect(wrong).toEqual([]);
  });

  test.each(CLIENT_STACK)("%s depends only on the client stack, protocol and core", (name) => {
    const allowed = [...CLIENT_STACK, "protocol", "core"].map((one) => `@vitrine/${one}`);
    const { dependencies } = JSON.parse(text(`packages/${name}/package.json`)) as { dependencies: object };
    const used = [...Object.keys(dependencies), ...MAY_IMPORT[`packages/${name}`]!];
    // Client properties name key stores, which the listeners' loader reads.
    if (name === "engine-kafka") allowed.push("@vitrine/security/certificates");
    const ours = used.filter((one) => one.startsWith("@vitrine/"));
    expect(ours.filter((one) => !allowed.includes(one.split("/", 2).join("/")))).toEqual([]);
  });

  test.each(MACHINES)("%s is deterministic", (home) => {
    const wrong = sources
      .filter((path) => path.startsWith(home.includes("/src/") ? `${home}/` : `${home}/src/`) && !isTest(path))
      .flatMap((path) => {
        const source = withoutComments(text(path));
        return POISONED.filter((pattern) => pattern.test(source)).map((pattern) => `${path} matches ${pattern}`);
      })
      // The port of the log waits for the disk when it closes; that is the edge calling, not a machine.
      .filter((finding) => !/packages\/log\/src\/.*(?:async |await |new Promise)/.test(finding));
    expect(wrong).toEqual([]);
  });

  test("better-sqlite3 is imported only by log-sqlite, the JDBC connector, stream state, SQL queries and tests", () => {
    const wrong = sources.filter(
      (path) =>
        importsOf(text(path)).includes("better-sqlite3") &&
        !path.startsWith("packages/storage/src/sqlite/") &&
        !path.startsWith("packages/connectors/src/jdbc/") &&
        !path.startsWith("packages/streams/src/state/") &&
        !path.startsWith("packages/sql/src/views/") &&
        path !== "packages/sql/src/pull/scratch.ts" &&
        !path.startsWith("e2e/"),
    );
    expect(wrong).toEqual([]);
  });

  test("only the wiring files of http-api name the unscoped cluster and live source", () => {
    const home = "packages/http-api/src/";
    const naming = (names: RegExp) =>
      sources
        .filter((path) => path.startsWith(home) && !isTest(path))
        .filter((path) =>
          text(path)
            .match(/^import [^;]+;/gm)
            ?.some((line) => names.test(line)),
        )
        .map((path) => basename(path, ".ts"))
        .toSorted();
    expect(naming(/\b(?:Cluster|SharedEngine|sharedCluster)\b/)).toEqual(["caller", "options", "principal-services"]);
    // These options contain the cluster; routes get `RouteOptions`.
    expect(naming(/\bHttpApiOptions\b/)).toEqual(["plugin", "principal-services", "server"]);
    expect(naming(/\b(?:LiveSource|LiveCluster|ViewHub)\b/)).toEqual(["live-endpoints", "past-views"]);
  });

  test("every import of ours is declared in its package.json", () => {
    const wrong = sources.flatMap((path) => {
      const home = path
        .split("/")
        .slice(0, path.startsWith("e2e/") ? 1 : 2)
        .join("/");
      // Tests of the whole house stand beside the packages.
      if (isTest(home)) return [];
      const manifest = JSON.parse(text(`${home}/package.json`)) as Record<
        "name" | "dependencies" | "devDependencies",
        Record<string, string>
      >;
      const declared = { ...manifest.dependencies, ...manifest.devDependencies };
      return importsOf(text(path))
        .filter((name) => name.startsWith("@vitrine/"))
        .map((name) => name.split("/").slice(0, 2).join("/"))
        .filter((name) => !(name in declared) && name !== (manifest.name as unknown))
        .map((name) => `${path} imports ${name}, which ${home}/package.json does not declare`);
    });
    expect([...new Set(wrong)]).toEqual([]);
  });

  test("no file is called manager, utils or helpers", () => {
    // A package manager is a thing of its own: npm, pnpm.
    expect(sources.filter((path) => /(?:(?<!package-)manager|utils?|helpers?|misc)\.tsx?$/.test(path))).toEqual([]);
  });

  test("no file is longer than 500 lines, generated ones apart", () => {
    const long = sources.filter((path) => !isGenerated(path) && text(path).split("\n").length > 500);
    expect(long).toEqual([]);
  });

  test("no notes to self are left", () => {
    const marks = new RegExp(
      ["TO" + "DO", "FIX" + "ME", "XX" + "X:", "HA" + "CK"].map((word) => `\\b${word}\\b`).join("|"),
    );
    expect(sources.filter((path) => path !== "packages/tidy.test.ts" && marks.test(text(path)))).toEqual([]);
  });

  test("rules are unique, their letters belong to one SPEC.md, and every rule that is cited exists", () => {
    const known = files.map((path) => relative(ROOT, path));
    const homes = new Map<string, string>();
    const rules = new Set<string>();
    const wrong: string[] = [];
    for (const path of known.filter((name) => name.endsWith("/SPEC.md")))
      for (const [, letters = "", number = ""] of text(path).matchAll(/^- \*\*([A-Z]+)(\d+)\*\*/gm)) {
        const rule = letters + number;
        if (rules.has(rule)) wrong.push(`${path} has another rule ${rule}`);
        if ((homes.get(letters) ?? path) !== path)
          wrong.push(`${rule} of ${path} has the letters of ${homes.get(letters)}`);
        homes.set(letters, path);
        rules.add(rule);
      }
    const cited = new RegExp(`(?<![\\w#./%-])(?:${[...homes.keys()].join("|")})\\d{1,2}(?!\\w)`, "g");
    for (const path of known.filter((name) => /^(?:packages|apps|e2e)\/.*\.(?:tsx?|md|txt)$/.test(name))) {
      if (isGenerated(path) || path.startsWith("apps/docs/")) continue;
      const content = text(path);
      const citations = SOURCE.test(path)
        ? [...commentsOf(content).matchAll(cited), ...titlesOf(content).matchAll(/[A-Z]{1,2}\d{1,2}/g)]
        : [...content.matchAll(cited)];
      for (const [rule] of citations) if (!rules.has(rule)) wrong.push(`${path} cites ${rule}, which no SPEC.md has`);
    }
    expect(wrong).toEqual([]);
  });

  test("what is private begins with #, so that it is so at run time too", () => {
    const ours = sources.filter((path) => !isGenerated(path));
    expect(ours.filter((path) => /^ +(?:private|protected) (?!constructor\b)/m.test(text(path)))).toEqual([]);
  });

  test("no test runs alone by accident", () => {
    expect(
      sources.filter((path) => isTest(path) && /\b(?:test|it|describe)\.only\(/.test(withoutComments(text(path)))),
    ).toEqual([]);
  });

  test("every package says in its README what it is", () => {
    const homes = ["packages", "apps"].flatMap((top) =>
      readdirSync(join(ROOT, top))
        .filter((name) => statSync(join(ROOT, top, name)).isDirectory())
        .map((name) => `${top}/${name}`),
    );
    const known = new Set(files.map((path) => relative(ROOT, path)));
    expect(homes.filter((home) => home !== "apps/docs" && !known.has(`${home}/README.md`))).toEqual([]);
  });
});
