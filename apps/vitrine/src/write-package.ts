/** Packs a build as a tarball and as a git repository. Both contain only built files and install without scripts. */
import { execFileSync, execSync } from "node:child_process";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import manifest from "../../../package.json" with { type: "json" };
import { ROOT } from "./root.ts";

const { version } = manifest;

/** `stage` contains the build as `dist`. Writes `vitrine-VERSION.tgz` and `vitrine.git` into its parent directory. */
export function writePackage(stage: string): { readonly tarball: string; readonly gitUrl: string } {
  writeFileSync(join(stage, "README.md"), readmeForUsers());
  cpSync(join(ROOT, "LICENSE"), join(stage, "LICENSE"));
  writeFileSync(join(stage, "package.json"), `${JSON.stringify(builtManifest(), null, 2)}\n`);
  // Through a shell, because npm is a batch file on Windows.
  execSync("npm pack --silent --pack-destination ..", { cwd: stage, stdio: ["ignore", "pipe", "inherit"] });
  const repository = resolve(stage, "../vitrine.git");
  writeGitRepository(stage, repository);
  return {
    tarball: resolve(stage, `../vitrine-${version}.tgz`),
    gitUrl: `git+${pathToFileURL(repository).href}#v${version}`,
  };
}

/** This folder's README, without its section for contributors. */
function readmeForUsers(): string {
  return readFileSync(join(ROOT, "apps/vitrine/README.md"), "utf8").split("\n## How the package is built")[0]!;
}

/** The root manifest without the fields that only a checkout needs. */
function builtManifest(): object {
  const { private: _private, scripts: _scripts, devDependencies: _devDependencies, ...published } = manifest;
  return { ...published, bin: { vitrine: "dist/bin.js" } };
}

function writeGitRepository(stage: string, bare: string): void {
  rmSync(bare, { recursive: true, force: true });
  // Otherwise Git for Windows converts line endings on installation.
  writeFileSync(join(stage, ".gitattributes"), "* -text\n");
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "user.name=Vitrine", "-c", "user.email=vitrine@localhost", ...args], {
      cwd: stage,
      stdio: ["ignore", "pipe", "inherit"],
    });
  git("init", "--quiet", "--initial-branch=main");
  git("add", "--all", "--force");
  git("commit", "--quiet", "--message", `vitrine ${version}`);
  git("tag", `v${version}`);
  git("clone", "--quiet", "--bare", ".", bare);
  rmSync(join(stage, ".git"), { recursive: true });
}
