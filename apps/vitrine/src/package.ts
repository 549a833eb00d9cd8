/** `pnpm package` builds the files that users install. */
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { buildPackage } from "./build-package.ts";
import { ROOT } from "./root.ts";
import { STANDALONE_PLATFORMS } from "./standalone/wheel-tags.ts";
import { writeStandalone } from "./standalone/write-standalone.ts";
import { writePackage } from "./write-package.ts";

const USAGE = `Usage: pnpm package [--standalone | --in-place]
Writes the npm package as dist/vitrine-VERSION.tgz, and as the git repository dist/vitrine.git.
  --standalone  also write an archive and a Python wheel for this platform, which include Node
  --in-place    only build into dist/, so that the repository itself can be packed`;
const PLATFORM = `${process.platform}-${process.arch}`;

function exitWith(code: number, message: string): never {
  (code === 0 ? process.stdout : process.stderr).write(`${message}\n`);
  process.exit(code);
}

const printFile = (path: string) => process.stdout.write(`${path} (${(statSync(path).size / 1e6).toFixed(1)} MB)\n`);

const option = process.argv.slice(2).join(" ");
if (option === "--help") exitWith(0, USAGE);
if (!["", "--standalone", "--in-place"].includes(option)) exitWith(2, `Invalid arguments: ${option}\n${USAGE}`);
if (option === "--standalone" && !STANDALONE_PLATFORMS.includes(PLATFORM))
  exitWith(2, `--standalone supports ${STANDALONE_PLATFORMS.join(", ")}, not ${PLATFORM}; use the npm package.`);

if (option === "--in-place") {
  await buildPackage(join(ROOT, "dist"));
} else {
  const stage = join(ROOT, "dist/vitrine");
  rmSync(stage, { recursive: true, force: true });
  await buildPackage(join(stage, "dist"));
  const { tarball, gitUrl } = writePackage(stage);
  printFile(tarball);
  process.stdout.write(`${gitUrl}\n`);
  if (option === "--standalone") for (const path of await writeStandalone(stage)) printFile(path);
}
