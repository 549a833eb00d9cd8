/**
 * `pnpm package` writes the package `vitrine` as `dist/vitrine-VERSION.tgz` and as the git repository
 * `dist/vitrine.git` with the tag `vVERSION`.
 *
 * With `--in-place` it builds into `dist/` instead, so that the repository itself can be packed.
 */
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { buildPackage } from "./build-package.ts";
import { ROOT } from "./root.ts";
import { writePackage } from "./write-package.ts";

if (process.argv.includes("--in-place")) {
  await buildPackage(join(ROOT, "dist"));
} else {
  const stage = join(ROOT, "dist/vitrine");
  rmSync(stage, { recursive: true, force: true });
  await buildPackage(join(stage, "dist"));
  const { tarball, gitUrl } = writePackage(stage);
  process.stdout.write(`${tarball} (${(statSync(tarball).size / 1e6).toFixed(1)} MB)\n${gitUrl}\n`);
}
