/**
 * Builds `dist/` in the temporary clone that a package manager makes when it installs the repository's git URL. This
 * file is plain JavaScript because it runs under the user's Node.
 *
 * pnpm runs `prepack` on the clone. npm runs only `prepare`, which also runs after every install in a checkout, where
 * it must do nothing.
 */
import { spawnSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { join, resolve, sep } from "node:path";

const ROOT = resolve(import.meta.dirname, "../../..");
const MODULES = join(ROOT, "node_modules");
const isWindows = process.platform === "win32";
/** Options of the user's install command that must not apply to the build's own dependencies. */
const USER_OPTIONS = /^(npm_package_resolved|node_env|npm_config_(global|location|omit|production|workspaces?))$/i;

/** npm runs `prepare` twice per clone: after installing the clone's dependencies, then for the user's project. */
function isPreparedAsDependency() {
  const { npm_package_resolved: resolved, INIT_CWD: startedIn = ROOT } = process.env;
  return resolved !== undefined && !`${startedIn}${sep}`.startsWith(`${ROOT}${sep}`);
}

function run(program, args, shell = false) {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !USER_OPTIONS.test(name)));
  // Standard output belongs to the package manager, which may be printing JSON.
  const { status, error } = spawnSync(program, args, { cwd: ROOT, env, shell, stdio: ["ignore", 2, 2] });
  if (status === 0) return;
  const reason = error?.message ?? `exit code ${status}`;
  process.stderr.write(`vitrine: the build from git failed at \`${[program, ...args].join(" ")}\` (${reason}).\n`);
  process.exit(1);
}

if (process.argv[2] === "prepack" || isPreparedAsDependency()) {
  // npm cannot install a pnpm workspace: it has installed only the root's dependencies, without the lock file.
  if (!existsSync(join(MODULES, ".modules.yaml"))) {
    rmSync(MODULES, { recursive: true, force: true });
    const install = ["install", "--frozen-lockfile", "--filter=!@vitrine/e2e"];
    run("npx", ["--yes", "--package=pnpm@12", "--", "pnpm", ...install], isWindows);
  }
  run(join(MODULES, "node/bin", isWindows ? "node.exe" : "node"), ["apps/vitrine/src/package.ts", "--in-place"]);
}
