/** Enforces the architecture: allowed imports between packages, and APIs that state machines must not use. */
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { isTest, ROOT, sources, text, withoutComments } from "../e2e/tools/repository-files.ts";

/**
 * The `@vitrine/` entries that each module may import. A module is a package, or a folder of one that is listed here.
 * `protocol/types` and `protocol/batch` need no Node API.
 */
const MAY_IMPORT: Readonly<Record<string, string>> = {
  "apps/console": `api core core/running-time formats/csv formats/files live-client live-client/queues protocol/murmur2 security/acl
    sql/language`,
  "packages/api": "core formats/decimal formats/json",
  "packages/broker": `api coordinators/group coordinators/share-partition coordinators/transaction core metadata
    protocol protocol/batch protocol/copy-into protocol/types raft replication security storage/log`,
  "packages/broker/src/embedded-engine": "broker core kafka-client/engine metadata protocol/batch protocol/types",
  "packages/broker/src/listener": `broker core kafka-connections kafka-connections/port-outage protocol
    protocol/copy-into protocol/types security
    security/authentication security/certificates`,
  "packages/connect": `core formats/decimal formats/decimal-bytes formats/json formats/logical-time
    formats/time-zone http-server
    kafka-client kafka-client/backoff kafka-client/engine kafka-client/group-member protocol protocol/types`,
  // The mirror connector reads another cluster with the client.
  "packages/connectors": `connect/plugin core formats/codecs formats/csv formats/files
    formats/decimal formats/decimal-bytes formats/epoch-days formats/logical-time formats/time-zone
    formats/json formats/lines formats/registry-client kafka-client kafka-client/engine kafka-client/network-engine
    protocol/types security/authentication`,
  "packages/coordinators/src/group": "core protocol/types",
  "packages/coordinators/src/share-partition": "core protocol/types",
  "packages/coordinators/src/transaction": "core protocol/types",
  "packages/core": "",
  "packages/core/src/running-time": "",
  "packages/formats": "core",
  "packages/http-api": `api api/rest core formats/csv formats/files formats/lines http-server http-server/process-limits
    kafka-client kafka-client/engine
    kafka-client/group-member live-client monitoring monitoring/live-state operations protocol protocol/batch
    protocol/types queues security security/authentication`,
  "packages/http-server": "api core security security/authentication security/certificates",
  "packages/kafka-client": `core core/running-time kafka-client/engine kafka-client/group-member protocol protocol/batch
    protocol/types`,
  "packages/kafka-client/src/engine": "core protocol/types",
  "packages/kafka-client/src/group-member": "core protocol protocol/types",
  "packages/kafka-client/src/network-engine": `core kafka-client/engine kafka-connections protocol protocol/types
    security/certificates`,
  "packages/kafka-connections": "core protocol protocol/copy-into protocol/types",
  "packages/live-client": "api core core/running-time",
  "packages/metadata": "core protocol/types security",
  "packages/monitoring": `api api/connect-statuses core kafka-client kafka-client/engine monitoring/live-state
    operations queues`,
  "packages/monitoring/src/live-state": `api core core/running-time kafka-client kafka-client/engine
    kafka-client/group-member operations protocol/types`,
  "packages/operations": "api core kafka-client kafka-client/engine kafka-client/group-member protocol/types",
  // Some scenarios need their own connections to the Kafka ports.
  "packages/operations/src/lab": `api core kafka-client kafka-client/engine kafka-connections operations protocol
    protocol/types`,
  "packages/operations/src/move": "core kafka-client kafka-client/engine kafka-client/network-engine",
  "packages/protocol": "core",
  "packages/queues": "api core kafka-client kafka-client/engine protocol protocol/types",
  "packages/raft": "core protocol/batch protocol/types storage/log",
  "packages/replication": "core protocol/batch protocol/types storage/log",
  "packages/schema-registry": `core formats/budget formats/cells formats/codecs formats/frame formats/json
    formats/schema formats/subject-names http-server kafka-client kafka-client/engine protocol/types security`,
  "packages/security": "core",
  "packages/security/src/authentication": "core",
  "packages/security/src/certificates": "core",
  "packages/sim": `broker coordinators/group core kafka-client/group-member metadata protocol protocol/batch
    protocol/types raft replication storage/log`,
  "packages/sql": `api api/connect-statuses core formats/codecs formats/decimal formats/decimal-bytes formats/json
    formats/epoch-days formats/lines formats/logical-time formats/registry-client
    formats/subject-names formats/time-zone http-server http-server/http2 kafka-client kafka-client/engine
    protocol protocol/types security streams streams/calendar streams/embedding
    streams/shared-engine streams/shared-serdes`,
  "packages/storage/src/log": "core",
  // The cleaner thread reads records.
  "packages/storage/src/sqlite": `core protocol protocol/batch protocol/copy-into protocol/crc32c protocol/find-time
    storage/log`,
  "packages/streams": `api core formats/codecs formats/json formats/registry-client formats/time-zone kafka-client
    kafka-client/engine kafka-client/group-member kafka-client/network-engine protocol`,
};

const allowedIn = (module: string) => (MAY_IMPORT[module]!.match(/\S+/g) ?? []).map((name) => `@vitrine/${name}`);
/** The innermost module that contains a file or folder. */
const moduleOf = (path: string) =>
  [4, 2].map((depth) => path.split("/", depth).join("/")).find((folder) => Object.hasOwn(MAY_IMPORT, folder));

/**
 * Deterministic code: it uses no Node API, clock, timer, promise or unseeded randomness. The folders in
 * `tsconfig.pure.json` also compile without Node's types. A nested module, such as the broker's listener, is not
 * included.
 */
const MACHINES = [
  ...(JSON.parse(readFileSync(join(ROOT, "tsconfig.pure.json"), "utf8")) as { include: string[] }).include,
  "packages/kafka-client/src/group-member",
  "packages/broker/src",
  "packages/monitoring/src/cluster-problems/rules",
  "packages/connect/src/cluster",
  "packages/http-api/src/reading/reader",
  "packages/http-api/src/groups/state",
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

const CLIENT_STACK = Object.keys(MAY_IMPORT).filter((module) => /^packages\/kafka-(?:client|connections)/.test(module));

const NONDETERMINISTIC = [
  /\bfrom "(?:node:|fastify|better-sqlite3)/,
  /\bDate\.(?:now|parse|UTC)\b/,
  /\bnew Date\b/,
  /\bMath\.random\b/,
  /\bset(?:Timeout|Interval|Immediate)\(/,
  /\bqueueMicrotask\(/,
  /\bperformance\.\w/,
  /@vitrine\/core\/running-time/,
  /\b(?:globalThis\.)?crypto\.\w/,
  /\bprocess\.(?!exits)/,
  /\bnew Promise\b/,
  /\basync /,
  /\bawait /,
  /\bBuffer\./,
];

const importsOf = (source: string) =>
  [...source.matchAll(/\bfrom\s+"([^"]+)"|\bimport\("([^"]+)"\)/g)].map((match) => match[1] ?? match[2]!);

/** The non-test sources in a folder, without those of nested modules. */
function sourcesOf(folder: string): string[] {
  const found = sources.filter(
    (path) => path.startsWith(`${folder}/`) && moduleOf(path) === moduleOf(folder) && !isTest(path),
  );
  if (found.length === 0) throw new Error(`${folder} has no sources; update the rule that names it`);
  return found;
}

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

  test.each(Object.keys(MAY_IMPORT))("%s imports only what it may", (home) => {
    const allowed = allowedIn(home);
    const wrong = sourcesOf(home).flatMap((path) =>
      importsOf(text(path))
        .filter((name) => name.startsWith("@vitrine/") && !allowed.includes(name))
        .map((name) => `${path} imports ${name}`),
    );
    expect(wrong).toEqual([]);
  });

  test("no program imports a source file for its side effects, because the bundler would drop it", () => {
    const bundled = sources.filter(
      (path) => /^(?:packages|apps\/(?:cli|server|vitrine))\//.test(path) && !isTest(path),
    );
    expect(bundled.filter((path) => /^import "(?:\.|@vitrine)/m.test(text(path)))).toEqual([]);
  });

  test("every source file of a package belongs to a module", () => {
    expect(sources.filter((path) => path.startsWith("packages/") && !isTest(path) && !moduleOf(path))).toEqual([]);
  });

  test("no relative import leaves its module, which would evade the import rules", () => {
    const wrong = Object.keys(MAY_IMPORT)
      .flatMap(sourcesOf)
      .flatMap((path) =>
        importsOf(text(path))
          .filter((name) => /^\..*\.tsx?$/.test(name) && moduleOf(join(dirname(path), name)) !== moduleOf(path))
          .map((name) => `${path} imports ${name}`),
      );
    expect(wrong).toEqual([]);
  });

  test.each(CLIENT_STACK)("%s depends only on the client stack, protocol and core", (home) => {
    const allowed = ["kafka-client", "kafka-connections", "protocol", "core"].map((one) => `@vitrine/${one}`);
    const { dependencies } = JSON.parse(text(`${home.split("/", 2).join("/")}/package.json`)) as {
      dependencies: object;
    };
    // Client properties name key stores, which the listeners' loader reads.
    const used = [
      ...Object.keys(dependencies).filter((one) => !(home.includes("kafka-client") && one === "@vitrine/security")),
      ...allowedIn(home).filter(
        (one) => !(home.endsWith("network-engine") && one === "@vitrine/security/certificates"),
      ),
    ];
    const ours = used.filter((one) => one.startsWith("@vitrine/"));
    expect(ours.filter((one) => !allowed.includes(one.split("/", 2).join("/")))).toEqual([]);
  });

  test.each(MACHINES)("%s is deterministic", (home) => {
    const wrong = sourcesOf(home)
      .flatMap((path) => {
        const source = withoutComments(text(path));
        return NONDETERMINISTIC.filter((pattern) => pattern.test(source)).map(
          (pattern) => `${path} matches ${pattern}`,
        );
      })
      // Closing the log waits for the disk. Only adapters close it.
      .filter((finding) => !/packages\/storage\/src\/log\/.*(?:async |await |new Promise)/.test(finding));
    expect(wrong).toEqual([]);
  });

  test("better-sqlite3 is imported only by storage, the JDBC connector, stream state, SQL queries and tests", () => {
    const wrong = sources.filter(
      (path) =>
        importsOf(text(path)).includes("better-sqlite3") &&
        !path.startsWith("packages/storage/src/sqlite/") &&
        !/^packages\/storage\/(?:test|bench)\/sqlite\//.test(path) &&
        !path.startsWith("packages/connectors/src/jdbc/") &&
        path !== "packages/connectors/test/jdbc.ts" &&
        !path.startsWith("packages/streams/src/state/") &&
        !path.startsWith("packages/sql/src/views/") &&
        path !== "packages/sql/src/pull/scratch.ts" &&
        !path.startsWith("e2e/"),
    );
    expect(wrong).toEqual([]);
  });

  test("reading, writing and accounts import neither Fastify nor a route", () => {
    const sources = ["reading", "writing", "accounts"].flatMap((dir) => sourcesOf(`packages/http-api/src/${dir}`));
    expect(sources.length).toBeGreaterThan(100);
    expect(sources.filter((path) => /from "(?:@?fastify|[./]+routes\/)/.test(text(path)))).toEqual([]);
  });

  test("only the wiring files of http-api name the unscoped cluster and live source", () => {
    const naming = (names: RegExp) =>
      sourcesOf("packages/http-api/src")
        .filter((path) =>
          text(path)
            .match(/^import [^;]+;/gm)
            ?.some((line) => names.test(line)),
        )
        .map((path) => basename(path, ".ts"))
        .toSorted();
    expect(naming(/\b(?:Cluster|SharedEngine|sharedCluster)\b/)).toEqual(["caller", "options", "principal-services"]);
    // These options contain the cluster; routes get `ApiOptions`.
    expect(naming(/\bHttpApiOptions\b/)).toEqual(["plugin", "principal-services", "server"]);
    expect(naming(/\b(?:LiveSource|LiveCluster|ViewHub)\b/)).toEqual([
      "live-endpoints",
      "live-routes",
      "past-views",
      "serve-problems",
    ]);
  });

  test("every import of ours is declared in its package.json", () => {
    const wrong = sources.flatMap((path) => {
      const home = path
        .split("/")
        .slice(0, path.startsWith("e2e/") ? 1 : 2)
        .join("/");
      // The tests in `packages/` itself have no package.json.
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
});
