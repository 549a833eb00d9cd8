/**
 * `pnpm package` writes the package `vitrine` as `dist/vitrine-VERSION.tgz` and as the git repository
 * `dist/vitrine.git` with the tag `vVERSION`. Both contain only built files and install without running scripts.
 *
 * With `--in-place` it builds into `dist/` instead, so that the repository itself can be packed.
 */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import manifest from "../../../package.json" with { type: "json" };
import { buildPackage } from "./build-package.ts";
import { ROOT } from "./root.ts";

const OUT = join(ROOT, "dist");
const STAGE = join(OUT, "vitrine");
const { version } = manifest;

const runInStage = (program: string, args: readonly string[]) =>
  execFileSync(program, args, { cwd: STAGE, stdio: ["ignore", "pipe", "inherit"] });

/** The root manifest without the fields that only a checkout needs. */
function builtManifest(): object {
  const { private: _private, scripts: _scripts, devDependencies: _devDependencies, ...published } = manifest;
  return { ...published, bin: { vitrine: "dist/bin.js" } };
}

function writeGitRepository(bare: string): void {
  rmSync(bare, { recursive: true, force: true });
  const git = (...args: string[]) =>
    runInStage("git", ["-c", "user.name=Vitrine", "-c", "user.email=vitrine@localhost", ...args]);
  git("init", "--quiet", "--initial-branch=main");
  git("add", "--all", "--force");
  git("commit", "--quiet", "--message", `vitrine ${version}`);
  git("tag", `v${version}`);
  git("clone", "--quiet", "--bare", ".", bare);
  rmSync(join(STAGE, ".git"), { recursive: true });
}

async function writeTarballAndRepository(): Promise<void> {
  rmSync(STAGE, { recursive: true, force: true });
  mkdirSync(STAGE, { recursive: true });
  await buildPackage(join(STAGE, "dist"));
  cpSync(join(ROOT, "apps/vitrine/README.md"), join(STAGE, "README.md"));
  cpSync(join(ROOT, "LICENSE"), join(STAGE, "LICENSE"));
  writeFileSync(join(STAGE, "package.json"), `${JSON.stringify(builtManifest(), null, 2)}\n`);
  runInStage("npm", ["pack", "--silent", "--pack-destination", OUT]);
  const repository = join(OUT, "vitrine.git");
  writeGitRepository(repository);
  const tarball = join(OUT, `vitrine-${version}.tgz`);
  const megabytes = (statSync(tarball).size / 1e6).toFixed(1);
  process.stdout.write(`${tarball} (${megabytes} MB)\ngit+file://${repository}#v${version}\n`);
}

if (process.argv.includes("--in-place")) await buildPackage(OUT);
else await writeTarballAndRepository();
