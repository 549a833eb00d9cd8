/** A virtual environment with pinned packages: by default, the clients and references in requirements.txt. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { toolchainProblem } from "../../fixtures/system/toolchains.ts";
import { cachedDirectory } from "../../tools/runner/user-cache.ts";

const REQUIREMENTS = join(import.meta.dirname, "requirements.txt");
const STEP_TIMEOUT_MS = 10 * 60_000;

export type Python = { readonly ok: true; readonly program: string } | { readonly ok: false; readonly reason: string };

const found = new Map<string, Python>();

/** The environment is moved after installation, so run its tools as modules (`-m mypy`), not as scripts. */
export function findPython(requirements = REQUIREMENTS): Python {
  if (!found.has(requirements)) found.set(requirements, install(requirements));
  return found.get(requirements)!;
}

function install(requirements: string): Python {
  const problem = toolchainProblem("Python");
  if (problem !== null) return { ok: false, reason: problem };
  const system = spawnSync("python3", ["-c", "import sys; print(sys.executable, sys.version)"], { encoding: "utf8" });
  // With --no-deps, a package that is missing from the list fails its test instead of being installed unpinned.
  const pip = ["-m", "pip", "install", "--quiet", "--no-compile", "--no-deps", "--requirement", requirements];
  const environment = cachedDirectory(
    "python",
    [system.stdout, readFileSync(requirements, "utf8")],
    (dir) => failureOf("python3", ["-m", "venv", dir]) ?? failureOf(join(dir, "bin/python3"), pip),
  );
  return environment.ok ? { ok: true, program: join(environment.dir, "bin/python3") } : environment;
}

function failureOf(program: string, args: readonly string[]): string | null {
  const { status, error, stdout, stderr } = spawnSync(program, args, { encoding: "utf8", timeout: STEP_TIMEOUT_MS });
  if (status === 0) return null;
  return `python3 ${args.join(" ")} failed: ${error?.message ?? (stdout + stderr).trim().slice(-500)}`;
}
