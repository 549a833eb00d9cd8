/** `vitrine restart` for a host: stops it, and starts it in the background with its remembered options (LR6). */
import { spawn } from "node:child_process";
import { fstatSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { commandFor } from "../command-name.ts";
import { linesFrom, openLog } from "../up/detach.ts";
import { argumentsOf, flagOf, RESTART_VARIABLE, selectOptions } from "../up/last-run.ts";
import type { Progress } from "../up/progress.ts";
import type { RawUpOptions } from "../up/up-options.ts";
import { HOST_OPTION } from "./last-host-run.ts";
import { planHost, READY_LINE, runHost } from "./run-host.ts";

const POLL_INTERVAL_MS = 50;
/** A host waits for a majority of the voters indefinitely, but this command does not. */
const READY_WITHIN_MS = 300_000;

interface HostRestart {
  readonly dataDir: string;
  /** The remembered options, with the given ones. */
  readonly options: RawUpOptions;
  readonly cwd: string;
  readonly detach: boolean;
  readonly progress: Progress;
  /** Returns a message for the user. */
  readonly stop: () => Promise<string>;
}

/** Throws a message for the user. */
export async function restartHost({ dataDir, options, cwd, detach, progress, stop }: HostRestart): Promise<void> {
  const other = Object.keys(options).find((name) => !HOST_OPTION.test(name) && name !== "dataDir" && name !== "json");
  if (other !== undefined)
    throw new Error(`--${flagOf(other)} does not apply to a host; its settings are in broker.json and gateway.json`);
  const raw = selectOptions(options, (name) => HOST_OPTION.test(name));
  const [down, again, wait] = ["down", "restart", "wait"].map((command) => commandFor(command, dataDir));
  process.chdir(cwd);
  const plan = planHost(dataDir, raw);
  if (!plan.ok) throw new Error(`${plan.message.replace(/\.$/, "")}.\nNothing was changed`);
  progress.line(await stop());
  if (!detach) return runHost(dataDir, raw);

  const logs = join(dataDir, "logs");
  mkdirSync(logs, { recursive: true, mode: 0o700 });
  const fd = openLog(logs);
  const newLines = linesFrom(fd, fstatSync(fd).size);
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, "host", dataDir, ...argumentsOf(raw)], {
    // The new host is not a service, even if this command runs in one.
    env: { ...process.env, INVOCATION_ID: "", [RESTART_VARIABLE]: "1" },
    detached: true,
    stdio: ["ignore", fd, fd],
    windowsHide: true,
  });
  let hasEnded = false;
  for (const event of ["exit", "error"]) child.once(event, () => (hasEnded = true));
  child.unref();
  const deadlineMs = performance.now() + READY_WITHIN_MS;
  for (; performance.now() < deadlineMs; await delay(POLL_INTERVAL_MS)) {
    // Read before the output, so that the host's final lines are not missed.
    const hadEnded: boolean = hasEnded;
    const lines = newLines();
    for (const line of lines) progress.line(line);
    if (hadEnded) throw new Error(`The host is stopped, because its start failed. Fix the cause, and run \`${again}\``);
    if (lines.includes(READY_LINE))
      return progress.line(
        `Running in the background; stop it with \`${down}\`. Before you stop another host, run \`${wait}\`.`,
      );
  }
  throw new Error(`The host is not ready after ${READY_WITHIN_MS / 1000} s, and keeps starting. Run \`${wait}\``);
}
