/** `vitrine up --detach`: starts the supervisor in its own session and exits once the cluster is ready. */
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, existsSync, fstatSync, mkdtempSync, openSync, readSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { commandFor } from "../command-name.ts";
import { attempt, isSecuredDirectory, makeDirectory, removeEmpty } from "../data-directory/data-directory.ts";
import { refusalOfUp } from "../data-directory/refusal-of-up.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { failure, type Outcome } from "../outcome.ts";
import { UP_LOG } from "../supervisor/output-rotation.ts";
import { createProgress, ignoreClosedOutput, type Progress } from "./progress.ts";
import { parseUpEvent, type ReadyEvent, withSecrets } from "./up-events.ts";
import { parseUpOptions, type RawUpOptions, type UpOptions } from "./up-options.ts";
import { removeFile } from "../data-directory/atomic-file.ts";

const POLL_INTERVAL_MS = 25;

/**
 * Exits with 0 once the cluster is ready, or with the supervisor's exit code and output. `args` is the command line
 * after `vitrine`.
 */
export async function upDetached(raw: RawUpOptions, args: readonly string[], cwd?: string): Promise<void> {
  ignoreClosedOutput();
  const json = raw.json ?? false;
  const progress = createProgress(process.stdout, process.stderr, json);
  const options = parseUpOptions(raw, isSecuredDirectory);
  const output = options.ok ? openOutput(options.value) : options;
  if (!output.ok) {
    progress.fail(output.message);
    process.exitCode = 1;
    return;
  }
  const { fd, cleanUp } = output.value;
  const exitCode = await startInBackground(args, { fd, cwd, json, progress });
  cleanUp();
  process.exit(exitCode);
}

interface BackgroundStart {
  /** The supervisor's output file. It is closed afterwards. */
  readonly fd: number;
  readonly cwd: string | undefined;
  readonly env?: NodeJS.ProcessEnv;
  readonly json: boolean;
  readonly progress: Progress;
  /** After this time, the supervisor is left to continue its start. */
  readonly withinMs?: number;
}

/** Starts a supervisor and relays its events. Resolves with this command's exit code; null after `withinMs`. */
export async function startInBackground(args: readonly string[], options: BackgroundStart): Promise<number | null> {
  const { fd, cwd, env, json, progress, withinMs = Infinity } = options;
  const start = fstatSync(fd).size;
  const supervisorArgs = [...args.filter((arg) => arg !== "--detach" && arg !== "--json"), "--json"];
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, ...supervisorArgs], {
    cwd,
    env,
    detached: true,
    stdio: ["ignore", fd, fd],
    windowsHide: true,
  });
  // The supervisor has its own session, so Ctrl-C during the start must be forwarded.
  let interrupted = false;
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => (interrupted = child.kill("SIGTERM")));
  const exitCode = await relayUntilReady(
    child,
    linesFrom(fd, start),
    json ? printLine : (line) => printEvent(progress, line),
    performance.now() + withinMs,
  );
  closeSync(fd);
  child.unref();
  return interrupted ? 1 : exitCode;
}

interface Output {
  readonly fd: number;
  /** Removes the log if it is no longer needed. */
  readonly cleanUp: () => void;
}

/**
 * Opens the supervisor's output. It is a file, because a pipe would close when this process exits. An ephemeral cluster
 * has no log directory yet, so it uses a temporary file.
 */
function openOutput({ ephemeral, dataDir }: UpOptions): Outcome<Output> {
  if (ephemeral) return attempt(tmpdir(), openTemporaryLog);
  // The supervisor would refuse too, but only after its log was created in the directory.
  const refusal = refusalOfUp(recognizeDirectory(dataDir));
  return refusal === null ? attempt(resolve(dataDir), () => openClusterLog(resolve(dataDir))) : failure(refusal);
}

function openTemporaryLog(): Output {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-start-"));
  return { fd: openLog(dir), cleanUp: () => rmSync(dir, { recursive: true, force: true, maxRetries: 3 }) };
}

function openClusterLog(dataDir: string): Output {
  const dir = join(dataDir, "logs");
  const made = makeDirectory(dir);
  return {
    fd: openLog(dir),
    cleanUp() {
      // The log is removed only if the start failed before it created a cluster.
      if (made === null || existsSync(join(dataDir, "cluster.json"))) return;
      removeFile(join(dir, UP_LOG));
      removeEmpty(dir, made);
    },
  };
}

export const openLog = (dir: string): number => openSync(join(dir, UP_LOG), "a+", 0o600);

/** Returns a function that reads the complete lines appended since its previous call. */
function linesFrom(fd: number, start: number): () => string[] {
  let at = start;
  let rest = Buffer.alloc(0);
  const chunk = Buffer.alloc(64 * 1024);
  return () => {
    // The supervisor has rotated the file.
    if (fstatSync(fd).size < at) at = 0;
    for (let read = 1; read > 0; at += read) {
      read = readSync(fd, chunk, 0, chunk.length, at);
      rest = Buffer.concat([rest, chunk.subarray(0, read)]);
    }
    const end = rest.lastIndexOf("\n") + 1;
    const lines = rest.toString("utf8", 0, end).split("\n").slice(0, -1);
    rest = rest.subarray(end);
    return lines;
  };
}

/** Resolves with the exit code that this command should have, or with null at the deadline. */
async function relayUntilReady(
  child: ChildProcess,
  newLines: () => string[],
  print: (line: string) => void,
  deadlineMs: number,
): Promise<number | null> {
  let ended: number | null = null;
  child.once("error", (error) => {
    process.stderr.write(`vitrine: ${error.message}\n`);
    ended = 1;
  });
  child.once("exit", (code) => (ended = code ?? 1));
  for (;;) {
    // Read before the output, so that the supervisor's final lines are not missed.
    const code = ended;
    for (const line of newLines()) {
      print(line);
      if (parseUpEvent(line)?.event === "ready") return 0;
    }
    if (code !== null || performance.now() > deadlineMs) return code;
    await delay(POLL_INTERVAL_MS);
  }
}

const printLine = (line: string): void => void process.stdout.write(`${line}\n`);

function printEvent(progress: Progress, line: string): void {
  const event = parseUpEvent(line);
  switch (event?.event) {
    case undefined:
      process.stderr.write(`${line}\n`);
      return;
    case "progress":
      return progress.line(event.text);
    case "process":
      return progress.process(event.name, event.what);
    case "warning":
      return progress.warn(event.sentence);
    case "refused":
      return progress.fail(event.sentence);
    case "ready":
      return progress.ready(summaryOf(withSecrets(event)));
  }
}

function summaryOf(event: ReadyEvent) {
  return {
    ...event,
    ready: event,
    ticket: event.security?.ticket ?? new URL(event.console).searchParams.get("ticket") ?? "",
    howToStop: `Running in the background; stop it with \`${commandFor("down", event.dataDir)}\`.`,
  };
}
