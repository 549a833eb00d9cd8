/** Packs the package, its native modules and Node for the current platform, as an archive and as a Python wheel. */
import { execFile } from "node:child_process";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
} from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join, relative } from "node:path";
import { promisify } from "node:util";
import manifest from "../../../../package.json" with { type: "json" };
import { ROOT } from "../root.ts";
import { downloadNode } from "./download-node.ts";
import { writeWheel } from "./write-wheel.ts";

const PLATFORM = `${process.platform}-${process.arch}`;
/** SQLite's sources, and its builds for other platforms. */
const UNUSED_IN_MODULE = new RegExp(`^(?:deps|src|node_modules|binding\\.gyp|prebuilds/(?!${PLATFORM}\\.node).+)$`);
const EXECUTABLES = ["bin/vitrine", "runtime/node"];

/** `stage` is the folder that `writePackage` has completed. Writes both files into its parent directory. */
export async function writeStandalone(stage: string): Promise<readonly [archive: string, wheel: string]> {
  const outDir = dirname(stage);
  // The manual selects both files by a wildcard, which must not also match an earlier version.
  for (const name of readdirSync(outDir)) if (/^vitrine-.+\.(?:whl|tar\.gz)$/.test(name)) rmSync(join(outDir, name));
  const home = join(mkdtempSync(join(outDir, "standalone-")), `vitrine-${manifest.version}-${PLATFORM}`);
  try {
    process.stderr.write("adding Node and the native modules ...\n");
    // Only npm projects can use the types, and pytest visits every file of a plugin at each start.
    const unused = ["dist/types", ".gitattributes"].map((name) => join(stage, name));
    cpSync(stage, home, { recursive: true, filter: (source) => !unused.includes(source) });
    cpSync(join(ROOT, "apps/vitrine/scripts/standalone-command"), join(home, "bin/vitrine"));
    for (const name of Object.keys(manifest.dependencies)) copyModule(name, join(ROOT, "node_modules", name), home);
    // The checkout has this Node too, but pnpm's store does not keep its license.
    await downloadNode(join(home, "runtime"));
    // The builder's umask must not decide who can run the installation.
    for (const name of ["", ...readdirSync(home, { recursive: true, encoding: "utf8" })]) {
      const path = join(home, name);
      chmodSync(path, EXECUTABLES.includes(name) || statSync(path).isDirectory() ? 0o755 : 0o644);
    }
    process.stderr.write("compressing the archive and the wheel ...\n");
    return await Promise.all([writeArchive(home, outDir), writeWheel(home, outDir)]);
  } finally {
    rmSync(dirname(home), { recursive: true, force: true });
  }
}

/** A module's binaries are optional dependencies, of which the checkout has the one for this platform. */
function copyModule(name: string, link: string, home: string): void {
  const source = realpathSync(link);
  const filter = (path: string) => !UNUSED_IN_MODULE.test(relative(source, path));
  cpSync(source, join(home, "node_modules", name), { recursive: true, filter });
  const file = join(source, "package.json");
  const { optionalDependencies = {} } = JSON.parse(readFileSync(file, "utf8")) as { optionalDependencies?: object };
  for (const binary of Object.keys(optionalDependencies)) {
    const folders = createRequire(file).resolve.paths(binary) ?? [];
    const installed = folders.map((folder) => join(folder, binary)).find((path) => existsSync(path));
    if (installed !== undefined) copyModule(binary, installed, home);
  }
}

async function writeArchive(home: string, outDir: string): Promise<string> {
  const archive = join(outDir, `${basename(home)}.tar.gz`);
  // Otherwise root would unpack the files as whichever user has the builder's id.
  const owner = process.platform === "darwin" ? ["--uid=0", "--gid=0"] : ["--owner=0", "--group=0"];
  await promisify(execFile)("tar", ["-czf", archive, ...owner, "--numeric-owner", "-C", dirname(home), basename(home)]);
  return archive;
}
