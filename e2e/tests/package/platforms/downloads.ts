/** Other Node versions and other platforms' packages, from npm, in the user cache. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { NODE_PACKAGE } from "@vitrine/app-vitrine/download-node";
import { runCommand } from "../../../tools/run-command.ts";
import { CacheDraft, cachePath } from "../../../tools/runner/user-cache.ts";

type Versions = Readonly<Record<string, string>>;

/** Resolves with the `node_modules` directory that contains the packages. */
export async function cachedPackages(name: string, dependencies: Versions, flags: string[] = []): Promise<string> {
  const manifest = JSON.stringify({ dependencies });
  const dir = cachePath(name, [manifest, ...flags]);
  if (!existsSync(dir)) {
    using draft = new CacheDraft(dir);
    writeFileSync(join(draft.dir, "package.json"), manifest);
    const args = ["install", "--ignore-scripts", "--no-audit", ...flags];
    const { exitCode, output } = await runCommand("npm", args, { cwd: draft.dir });
    if (exitCode !== 0) throw new Error(`npm could not install ${manifest}:\n${output}`);
    draft.publish();
  }
  return join(dir, "node_modules");
}

/** Resolves with a directory for the PATH that contains this `node`, and the commands of `others`. */
export async function nodeDirectory(version: string, others: Versions = {}): Promise<string> {
  return join(await cachedPackages(`node-${version}`, { [NODE_PACKAGE]: version, ...others }), ".bin");
}
