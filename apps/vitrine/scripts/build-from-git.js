/**
 * Builds `dist/` in the temporary clone that a package manager makes when it installs the repository's git URL. This
 * file is plain JavaScript because it runs under the user's Node.
 *
 * pnpm runs `prepack` on the clone. npm runs only `prepare`, which also runs after every install in a checkout, where
 * it must do nothing.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve, sep } from "node:path";

const ROOT = resolve(import.meta.dirname, "../../..");
const MODULES = join(ROOT, "node_modules");
const PROGRESS_INTERVAL_MS = 15_000;
const isWindows = process.platform === "win32";
/** Options of the user's install command that must not apply to the build's own dependencies. */
const USER_OPTIONS = /^(npm_package_resolved|node_env|npm_config_(global|location|omit|production|workspaces?))$/i;

/** npm runs `prepare` twice per clone: after installing the clone's dependencies, then for the user's project. */
function isPreparedAsDependency() {
  const { npm_package_resolved: resolved, INIT_CWD: startedIn = ROOT } = process.env;
  return resolved !== undefined && !`${startedIn}${sep}`.startsWith(`${ROOT}${sep}`);
}

/** npm hides the output of a dependency's scripts, so progress goes to the terminal itself, if there is one. */
function report(progress) {
  const line = `vitrine: ${progress} (${Math.round(process.uptime())} s)\n`;
  try {
    // The carriage return overwrites npm's spinner.
    writeFileSync(isWindows ? "\\\\.\\CONOUT$" : "/dev/tty", `\r${line}`, { flag: "r+" });
  } catch {
    process.stderr.write(line);
  }
}

async function run(step, program, args, shell = false) {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !USER_OPTIONS.test(name)));
  report(step);
  const timer = setInterval(() => report(`still ${step}`), PROGRESS_INTERVAL_MS);
  // Standard output belongs to the package manager, which may be printing JSON.
  const reason = await once(spawn(program, args, { cwd: ROOT, env, shell, stdio: ["ignore", 2, 2] }), "exit").then(
    ([code, signal]) => (code === 0 ? null : (signal ?? `exit code ${code}`)),
    (error) => error.message,
  );
  clearInterval(timer);
  if (reason === null) return;
  process.stderr.write(`vitrine: the build from git failed at \`${[program, ...args].join(" ")}\` (${reason}).\n`);
  process.exit(1);
}

if (process.argv[2] === "prepack" || isPreparedAsDependency()) {
  report("building from source, which takes a minute or two");
  // npm cannot install a pnpm workspace: it has installed only the root's dependencies, without the lock file.
  if (!existsSync(join(MODULES, ".modules.yaml"))) {
    rmSync(MODULES, { recursive: true, force: true });
    const install = ["install", "--frozen-lockfile", "--filter=!@vitrine/e2e"];
    await run("installing the build tools", "npx", ["--yes", "--package=pnpm@12", "--", "pnpm", ...install], isWindows);
  }
  const node = join(MODULES, "node/bin", isWindows ? "node.exe" : "node");
  await run("building the programs and the console", node, ["apps/vitrine/src/package.ts", "--in-place"]);
  report("built");
}
