/**
 * Lists what one process of a cluster can store or send for another to read, named as in `GATES`. As a command, it
 * records the list of a release's checkout, by default this one, for `release-gates.test.ts`.
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT } from "./run-command.ts";

export const RELEASED_FORMATS = join(ROOT, "e2e/tools/released-formats.txt");

/** The first word of an entry, the files in `packages`, and a pattern whose groups are the other words. */
const PATTERNS: readonly (readonly [string, string, RegExp])[] = [
  ["tag", "protocol/src/*.ts", /(\w+) = FIRST_PRIVATE_TAG \+ (\d+)/g],
  ["record", "protocol/src/gen/codecs.ts", /name: "(\w+)".*? max: (\d+)/g],
  ["record", "protocol/src/records/*.ts", /\b(10_?0\d\d)\b/g],
  ["token", "http-api/src/accounts/*.ts", /(?:TOKEN_PREFIX|PURPOSE) = "(.+)"/g],
  ["cursor", "api/src/records/cursor.ts", /function (format\w+)/g],
  ["plan", "sql/src/planner/plan.ts", /PLAN_VERSION = (\d+)/g],
  ["plan", "sql/src/planner/plan.ts", /([3-9]) \|(?=.* typeof PLAN_VERSION)/g],
  ["sql-field", "sql/src/{planner/plan,catalog/command,language/expression}.ts", /readonly (\w+)\??:(?: "(\w+)")?/g],
  ["sql-property", "sql/src/server/properties.ts", /^ {2}"([\w.]+)": \[/gm],
  ["report", "api/src/views/live-tables.ts", /^ {2}\| "(\w+)"/gm],
];
const VERSIONED = "{coordinators,protocol,queues,replication,sql,streams}/src/**/*.ts";

interface Setting {
  readonly oneOf?: readonly string[];
}

interface Named extends Setting {
  readonly name: string;
  readonly max?: number;
  readonly dynamic?: boolean;
  readonly config?: Readonly<Record<string, Setting>>;
}

const valuesOf = (name: string, { oneOf = [] }: Setting) => [name, ...oneOf.map((value) => `${name}=${value}`)];

export async function sharedFormats(root = ROOT): Promise<string[]> {
  const cwd = join(root, "packages");
  const sources = (glob: string) => globSync(glob, { cwd }).filter((path) => !path.endsWith(".test.ts"));
  const matches = (path: string, pattern: RegExp) =>
    Array.from(readFileSync(join(cwd, path), "utf8").matchAll(pattern), (match) => match.slice(1).join(" ").trim());
  const entries = new Set<string>();
  const add = (kind: string, names: readonly string[]) => {
    if (names.length === 0) throw new Error(`no ${kind} entries were found; update the pattern or the module's path`);
    for (const name of names) entries.add(`${kind} ${name}`);
  };
  const load = async (path: string, name: string) => {
    const exported = Reflect.get((await import(pathToFileURL(join(cwd, path)).href)) as object, name) as
      | Named[]
      | (() => Named[]);
    return typeof exported === "function" ? exported() : exported;
  };
  for (const [kind, glob, pattern] of PATTERNS)
    add(
      kind,
      sources(glob).flatMap((path) => matches(path, pattern)),
    );
  const versionsIn = (path: string) =>
    matches(path, /const (?!PLAN_)(\w*VERSION) = (\d+)/g).map((found) => `${path.split(/[\\/]/)[0]} ${found}`);
  add("version", sources(VERSIONED).flatMap(versionsIn));
  add(
    "api",
    (await load("protocol/src/api-keys.ts", "API_TABLE")).map(({ name, max }) => `${name} ${max}`),
  );
  add(
    "function",
    (await load("sql/src/functions/registry.ts", "allFunctions")).map(({ name }) => name),
  );
  for (const [type, path, name] of [
    ["topic", "topic-configs", "TOPIC_CONFIGS"],
    ["topic", "topic-configs", "EXTRA_TOPIC_CONFIGS"],
    ["group", "group-configs", "GROUP_CONFIGS"],
    ["group", "group-configs", "EXTRA_GROUP_CONFIGS"],
    ["broker", "broker-configs", "BROKER_CONFIGS"],
    ["broker", "broker/vitrine", "VITRINE"],
  ] as const) {
    const settings = await load(`metadata/src/configs/${path}.ts`, name);
    add(
      type,
      settings.flatMap((one) => (type === "broker" && !one.dynamic ? [] : valuesOf(one.name, one))),
    );
  }
  for (const [type, path, exported] of [
    ["connector", "connectors/src", "default"],
    ["converter", "connectors/src/registry-converters", "default"],
    ["converter", "connect/src/converters", "CONVERTERS"],
    ["transform", "connect/src/transforms", "TRANSFORMS"],
  ] as const)
    for (const { name, config = {} } of await load(`${path}/index.ts`, exported)) {
      // This setting is the worker's, even where a plugin reads it too.
      const entryOf = (setting: string) => (setting === "vitrine.defaults" ? setting : `${name} ${setting}`);
      add(type, [name, ...Object.entries(config).flatMap(([setting, def]) => valuesOf(entryOf(setting), def))]);
    }
  return [...entries].sort();
}

if (import.meta.main) writeFileSync(RELEASED_FORMATS, `${(await sharedFormats(process.argv[2])).join("\n")}\n`);
