/** Builds the Dockerfile with buildah, on local stand-ins for the official Node images. */
import { cpSync, mkdirSync, realpathSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../run-command.ts";
import { cachePath } from "../runner/user-cache.ts";

export const IMAGE = "vitrine";
const [SLIM_BASE, BUILD_BASE] = ["node:26-bookworm-slim", "node:26-bookworm"];
const CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt";
const STEP_TIMEOUT_MS = 45 * 60_000;

/** A store of its own, so that the stand-ins never replace the user's images of the same names. */
export const STORE = cachePath("image-store", [SLIM_BASE, process.version]);
const IN_STORE = ["--root", join(STORE, "root"), "--runroot", join(STORE, "run")];

async function run(program: string, args: readonly string[], echo = false): Promise<string> {
  const { exitCode, output } = await runCommand(program, args, { echo, timeoutMs: STEP_TIMEOUT_MS });
  if (exitCode !== 0) throw new Error(`${program} ${args.join(" ")} exited with ${exitCode}:\n${output.slice(-4000)}`);
  return output.trim();
}

export const buildah = (...args: string[]) => run("buildah", [...IN_STORE, "--log-level", "error", ...args]);

export async function hasImage(name: string): Promise<boolean> {
  return (await runCommand("buildah", [...IN_STORE, "inspect", "--type", "image", name])).exitCode === 0;
}

/** A writable copy of an image's files. */
export async function mountImage(image: string) {
  const name = await buildah("from", "--pull-never", image);
  return {
    name,
    root: await buildah("mount", name),
    [Symbol.asyncDispose]: async () => {
      await buildah("rm", name);
    },
  };
}

export async function buildBaseImages(): Promise<void> {
  if (!(await hasImage(SLIM_BASE))) await buildSlimBase();
  if (await hasImage(BUILD_BASE)) return;
  await using base = await mountImage(SLIM_BASE);
  // Node needs libatomic. The slim stand-in lacks it, so that the Dockerfile must install it.
  const install = "apt-get update && apt-get install --yes --no-install-recommends git libatomic1";
  await buildah("run", "--isolation", "chroot", base.name, "--", "sh", "-c", install);
  // The build trusts what this host trusts, which may include a package mirror.
  await buildah("copy", base.name, CERTIFICATES, CERTIFICATES);
  await buildah("config", "--env", `NODE_EXTRA_CA_CERTS=${CERTIFICATES}`, base.name);
  await buildah("commit", base.name, BUILD_BASE);
}

async function buildSlimBase(): Promise<void> {
  await using base = await mountImage("scratch");
  const { name, root } = base;
  // In a mount namespace, so that an interrupted run leaves nothing mounted inside the cache.
  await run("unshare", ["--mount", "debootstrap", "--variant=minbase", "bookworm", root]);
  cpSync(realpathSync(process.execPath), join(root, "usr/local/bin/node"));
  const npm = join(root, "usr/local/lib/node_modules/npm");
  mkdirSync(npm, { recursive: true });
  await run("sh", ["-c", 'cd "$0" && tar xzf "$(npm pack --silent npm@11)" --strip 1 && rm npm-*.tgz', npm]);
  for (const command of ["npm", "npx"])
    symlinkSync(`../lib/node_modules/npm/bin/${command}-cli.js`, join(root, "usr/local/bin", command));
  await run("chroot", [root, "/bin/sh", "-c", "/usr/sbin/useradd --create-home --uid 1000 node && apt-get clean"]);
  await buildah("config", "--env", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", name);
  await buildah("commit", name, SLIM_BASE);
}

/** Docker's format, because OCI images have no health check. */
export async function buildImage(echo: boolean): Promise<void> {
  const options = ["--pull-never", "--isolation", "chroot", "--format", "docker", "--tag", IMAGE];
  await run("buildah", [...IN_STORE, "bud", ...options, "--file", "apps/vitrine/Dockerfile", "."], echo);
  // Removes earlier builds. One that is still in use stays until the next run.
  await runCommand("buildah", [...IN_STORE, "rmi", "--prune"]);
}
