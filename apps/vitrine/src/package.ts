/**
 * `pnpm package`: the package `vitrine` as `dist/vitrine-VERSION.tgz`, and as the git repository `dist/vitrine.git` with the tag `vVERSION`, for
 * those who install from git. Built files only: nothing is compiled or downloaded where it is installed.
 */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { build } from "./build.ts";
import { buildForRequire } from "./build-for-require.ts";
import { emitDeclarations } from "./declarations.ts";
import { ROOT } from "./root.ts";
import { thirdPartyNotices } from "./third-party.ts";

const HOME = join(ROOT, "apps/vitrine");
const OUT = join(ROOT, "dist");
const STAGE = join(OUT, "vitrine");

interface Manifest {
  readonly version: string;
  readonly description: string;
  readonly license: string;
  readonly dependencies: Readonly<Record<string, string>>;
}

const readManifest = (file: string) => JSON.parse(readFileSync(file, "utf8")) as Manifest;
const run = (program: string, args: readonly string[], cwd: string) =>
  execFileSync(program, args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

/** The versions that this checkout was tested with. */
function dependencies(): Record<string, string> {
  const require = createRequire(join(HOME, "package.json"));
  const names = Object.keys(readManifest(join(HOME, "package.json")).dependencies);
  return Object.fromEntries(names.map((name) => [name, versionOf(require.resolve(name), name)]));
}

function versionOf(entry: string, name: string): string {
  const home = entry.slice(0, entry.lastIndexOf(`/node_modules/${name}/`));
  return readManifest(join(home, "node_modules", name, "package.json")).version;
}

function manifest(): object {
  const { version, description, license } = readManifest(join(ROOT, "package.json"));
  return {
    name: "vitrine",
    version,
    description,
    license,
    keywords: ["kafka", "broker", "streaming", "testing", "websocket", "sqlite"],
    type: "module",
    bin: { vitrine: "dist/bin.js" },
    // TypeScript's older ways of resolving do not read `exports`.
    main: "./dist/index.cjs",
    types: exported(IMPORTED.get(".")!).require.types,
    exports: {
      ...Object.fromEntries(Array.from(IMPORTED, ([path, entry]) => [path, exported(entry)])),
      "./package.json": "./package.json",
    },
    files: ["dist", "THIRD-PARTY-NOTICES.txt"],
    engines: { node: ">=22" },
    dependencies: dependencies(),
    // Only for those who import vitrine/react.
    peerDependencies: { react: ">=18" },
    peerDependenciesMeta: { react: { optional: true } },
  };
}

interface Entry {
  /** Of the built file. */
  readonly name: string;
  readonly source: string;
}

/** What can be imported: `vitrine`, `vitrine/browser` ... */
const IMPORTED: ReadonlyMap<string, Entry> = new Map([
  [".", { name: "index", source: "apps/vitrine/src/index.ts" }],
  ["./browser", { name: "browser", source: "packages/live-client/src/browser.ts" }],
  ["./react", { name: "react", source: "packages/live-client/src/react.ts" }],
  ["./connect", { name: "own-connectors", source: "packages/connect/src/own-connectors.ts" }],
]);

const exported = ({ name, source }: Entry) => {
  const types = `./dist/types/${source.replace(/\.ts$/, "")}`;
  return {
    require: { types: `${types}.d.cts`, default: `./dist/${name}.cjs` },
    types: `${types}.d.ts`,
    default: `./dist/${name}.js`,
  };
};

/** The console as Vite builds it, beside the code that serves it. */
function buildConsole(outDir: string): void {
  const home = join(ROOT, "apps/console");
  const vite = join(dirname(createRequire(join(home, "package.json")).resolve("vite/package.json")), "bin/vite.js");
  run(process.execPath, [vite, "build", "--outDir", outDir, "--emptyOutDir", "--logLevel", "error"], home);
}

function toGit(version: string): void {
  const bare = join(OUT, "vitrine.git");
  rmSync(bare, { recursive: true, force: true });
  const git = (...args: string[]) =>
    run("git", ["-c", "user.name=Vitrine", "-c", "user.email=vitrine@localhost", ...args], STAGE);
  git("init", "--quiet", "--initial-branch=main");
  git("add", "--all", "--force");
  git("commit", "--quiet", "--message", `vitrine ${version}`);
  git("tag", `v${version}`);
  git("clone", "--quiet", "--bare", ".", bare);
  rmSync(join(STAGE, ".git"), { recursive: true });
}

const say = (line: string) => process.stderr.write(`${line}\n`);
const { version } = readManifest(join(ROOT, "package.json"));
rmSync(STAGE, { recursive: true, force: true });
mkdirSync(STAGE, { recursive: true });
say("building the programs ...");
const files = await build(join(STAGE, "dist"), null);
for (const { name, source } of IMPORTED.values()) await buildForRequire(join(STAGE, "dist"), name, source);
emitDeclarations(
  Array.from(IMPORTED.values(), ({ source }) => source),
  join(STAGE, "dist/types"),
);
say("building the console ...");
buildConsole(join(STAGE, "dist/console"));
cpSync(join(ROOT, "apps/docs"), join(STAGE, "dist/docs"), { recursive: true });
cpSync(join(HOME, "README.md"), join(STAGE, "README.md"));
cpSync(join(ROOT, "LICENSE"), join(STAGE, "LICENSE"));
writeFileSync(join(STAGE, "THIRD-PARTY-NOTICES.txt"), thirdPartyNotices(files));
writeFileSync(join(STAGE, "package.json"), `${JSON.stringify(manifest(), null, 2)}\n`);
run("npm", ["pack", "--silent", "--pack-destination", OUT], STAGE);
toGit(version);
const tarball = join(OUT, `vitrine-${version}.tgz`);
const megabytes = (statSync(tarball).size / 1e6).toFixed(1);
process.stdout.write(`${tarball} (${megabytes} MB)\ngit+file://${join(OUT, "vitrine.git")}#v${version}\n`);
