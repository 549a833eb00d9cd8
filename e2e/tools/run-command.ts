import { spawn } from "node:child_process";
import { delimiter, dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { isTool, toolScript } from "../../apps/vitrine/src/tool-script.ts";

/** The repository's root directory. */
export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

export interface CommandResult {
  readonly exitCode: number;
  readonly output: string;
  readonly seconds: number;
}

export interface CommandOptions {
  /** Streams the output to this process's standard output. */
  readonly echo?: boolean;
  readonly env?: Record<string, string>;
  /** Defaults to the repository root. */
  readonly cwd?: string;
  /** On timeout the child is killed, and the result has exit code 124. */
  readonly timeoutMs?: number;
  /** Lowers the CPU priority, from 1 (a little) to 19 (idle time only). Ignored on Windows. */
  readonly niceness?: number;
}

function commandLine(program: string, niceness?: number): [executable: string, ...args: string[]] {
  if (niceness !== undefined && process.platform !== "win32")
    return ["nice", "-n", String(niceness), ...commandLine(program)];
  if (isTool(program)) return [process.execPath, toolScript(program)];
  return [program === "node" ? process.execPath : program];
}

/** Runs `node`, a tool of this workspace or a program on the PATH to its end. Never rejects. */
export function runCommand(
  program: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const [executable, ...leadingArgs] = commandLine(program, options.niceness);
  const started = performance.now();
  return new Promise((resolve) => {
    const child = spawn(executable, [...leadingArgs, ...args], {
      cwd: options.cwd ?? ROOT,
      env: {
        ...process.env,
        ...options.env,
        PATH: [dirname(process.execPath), process.env["PATH"]].join(delimiter),
      },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    const take = (chunk: Buffer) => {
      output += chunk.toString();
      if (options.echo) process.stdout.write(chunk);
    };
    child.stdout.on("data", take);
    child.stderr.on("data", take);
    let timedOut = false;
    const timer = setTimeout(
      () => {
        timedOut = true;
        child.kill("SIGKILL");
      },
      options.timeoutMs ?? 15 * 60_000,
    );
    const done = (exitCode: number) => {
      clearTimeout(timer);
      resolve({ exitCode: timedOut ? 124 : exitCode, output, seconds: (performance.now() - started) / 1000 });
    };
    child.on("error", (error) => {
      output += String(error);
      done(127);
    });
    child.on("close", (code) => done(code ?? 1));
  });
}
