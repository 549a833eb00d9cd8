/** Builds the console with Vite once the cluster is ready, if the build is missing or older than its sources. */
import { type ChildProcess, spawn } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { constants, setPriority } from "node:os";
import { dirname, join } from "node:path";
import type { Installation } from "../installation.ts";

export type ConsolePaths = Pick<Installation, "consoleSources" | "consoleDir">;
export type ConsoleState = "ready" | "building" | "missing";

export interface ConsoleBuild {
  /** "building": a build is needed, which `run` performs. */
  readonly state: ConsoleState;
  /**
   * Builds the console if needed. Call it once, after the cluster is ready: on two cores, a concurrent build delays the
   * brokers' start by a second. Resolves with an error message, or null on success.
   */
  run(): Promise<string | null>;
  stop(): void;
}

const READY: ConsoleBuild = { state: "ready", run: () => Promise.resolve(null), stop: () => {} };

/**
 * Ensures that `consoleDir` exists, with a placeholder page until the first build. Without sources it is ready as is.
 */
export function prepareConsole({ consoleSources: consoleApp, consoleDir: distDir }: ConsolePaths): ConsoleBuild {
  if (consoleApp === null) return READY;
  if (isFresh(consoleApp, distDir)) return READY;
  if (!existsSync(join(distDir, "index.html"))) placeholder(distDir);
  // Builds into a temporary directory, so that a browser never receives a partial build.
  const temporary = join(consoleApp, "node_modules/.cache", `console-${process.pid}`);
  const vite = viteEntry(consoleApp);
  if (vite === null) {
    return {
      state: "missing",
      run: () => Promise.resolve("The console cannot be built: Vite is not installed; run `npx -y pnpm@12 install`."),
      stop: () => {},
    };
  }
  let child: ChildProcess | null = null;
  return {
    state: "building",
    run: () => finished((child = build(consoleApp, vite, temporary)), temporary, distDir),
    stop() {
      child?.kill("SIGKILL");
      rmSync(temporary, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** Compares modification times with the console's own sources. Workspace packages are not checked. */
function isFresh(consoleApp: string, distDir: string): boolean {
  const index = join(distDir, "index.html");
  if (!existsSync(index) || existsSync(join(distDir, PLACEHOLDER))) return false;
  const builtMs = statSync(index).mtimeMs;
  const sources = ["src", "public", "index.html", "vite.config.ts", "package.json"].map((name) =>
    join(consoleApp, name),
  );
  return sources.every((path) => newestMs(path) <= builtMs);
}

function newestMs(path: string): number {
  if (!existsSync(path)) return 0;
  const { mtimeMs } = statSync(path);
  if (!statSync(path).isDirectory()) return mtimeMs;
  return readdirSync(path, { withFileTypes: true }).reduce(
    (newest, entry) => Math.max(newest, newestMs(join(path, entry.name))),
    mtimeMs,
  );
}

const PLACEHOLDER = ".being-built";

/** The page has no script, to comply with the gateway's content security policy. */
function placeholder(distDir: string): void {
  mkdirSync(distDir, { recursive: true });
  writeFileSync(join(distDir, PLACEHOLDER), "");
  writeFileSync(
    join(distDir, "index.html"),
    `<!doctype html><html lang="en"><meta charset="utf-8"><meta http-equiv="refresh" content="2"><link rel="icon" href="data:,"><title>Vitrine</title>\n` +
      `<p style="font:16px system-ui;margin:3rem">The console is being built for the first time. ` +
      "This page reloads automatically.</p></html>\n",
  );
}

function build(consoleApp: string, vite: string, temporary: string): ChildProcess {
  const child = spawn(
    process.execPath,
    // Vite allows one build of a project at a time, but two clusters may start together. Each has its own directory.
    [vite, "build", "--bypass-lock", "--outDir", temporary, "--emptyOutDir", "--logLevel", "error"],
    {
      cwd: consoleApp,
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, NODE_ENV: "production" },
    },
  );
  lowerPriority(child.pid);
  return child;
}

async function finished(child: ChildProcess, temporary: string, distDir: string): Promise<string | null> {
  let output = "";
  const onOutput = (chunk: Buffer) => (output = (output + chunk.toString("utf8")).slice(-2000));
  child.stdout?.on("data", onOutput);
  child.stderr?.on("data", onOutput);
  const failure = await new Promise<string | null>((resolve) => {
    child.once("error", (error) => resolve(`The console cannot be built: ${error.message}.`));
    child.once("exit", (code) =>
      resolve(
        code === 0
          ? install(temporary, distDir)
          : `The console could not be built: ${errorLine(output) ?? `vite exited with code ${code}`}`,
      ),
    );
  });
  rmSync(temporary, { recursive: true, force: true });
  return failure;
}

function install(temporary: string, distDir: string): string | null {
  try {
    // index.html is installed after its assets. The directory is not replaced, because the gateway is serving it.
    const entries = readdirSync(temporary).sort((a, b) => Number(a === "index.html") - Number(b === "index.html"));
    for (const name of entries) {
      if (name === "index.html") renameSync(join(temporary, name), join(distDir, name));
      else cpSync(join(temporary, name), join(distDir, name), { recursive: true });
    }
    rmSync(join(distDir, PLACEHOLDER), { force: true });
    return null;
  } catch (error) {
    return `The console was built but could not be installed: ${error instanceof Error ? error.message : String(error)}`;
  }
}

function viteEntry(consoleApp: string): string | null {
  try {
    const require = createRequire(join(consoleApp, "package.json"));
    return join(dirname(require.resolve("vite/package.json")), "bin", "vite.js");
  } catch {
    return null;
  }
}

function errorLine(output: string): string | undefined {
  const lines = output.split("\n").map((line) => line.trim());
  return lines.find((line) => line.includes("Error:")) ?? lines.findLast((line) => line !== "");
}

/** Lowers the build's CPU priority, so that it does not slow down the brokers. */
function lowerPriority(pid: number | undefined): void {
  if (pid === undefined) return;
  try {
    setPriority(pid, constants.priority.PRIORITY_LOW);
  } catch {
    // The build has already exited, or the OS does not support priorities.
  }
}
