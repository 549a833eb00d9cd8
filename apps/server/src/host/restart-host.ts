/** `vitrine restart` for a host: stops it, and starts it again with its remembered options (LR6). */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { commandFor } from "../command-name.ts";
import { checkNamedPorts, withoutPortAdvice } from "../layout/ports.ts";
import { openLog, startInBackground } from "../up/detach.ts";
import { argumentsOf, flagOf, RESTART_VARIABLE, selectOptions } from "../up/last-run.ts";
import type { RawUpOptions } from "../up/up-options.ts";
import { certificateProblemOf } from "./host-certificates.ts";
import { hostProgress } from "./host-progress.ts";
import { HOST_OPTION } from "./last-host-run.ts";
import { planHost, portsOfHost, runHost } from "./run-host.ts";

/** A host waits for a majority of the voters indefinitely, but this command does not. */
const READY_WITHIN_MS = 300_000;

interface HostRestart {
  readonly dataDir: string;
  /** The remembered options, with the given ones. */
  readonly options: RawUpOptions;
  readonly cwd: string;
  readonly detach: boolean;
  /** Whether the running host may hold this port. */
  readonly isOwnPort: (port: number) => boolean;
  /** Returns a message for the user. */
  readonly stop: () => Promise<string>;
}

const unchanged = (message: string) =>
  new Error(`${withoutPortAdvice(message).replace(/\.$/, "")}.\nNothing was changed`);

/** Throws a message for the user. */
export async function restartHost({ dataDir, options, cwd, detach, isOwnPort, stop }: HostRestart): Promise<void> {
  const other = Object.keys(options).find((name) => !HOST_OPTION.test(name) && name !== "dataDir" && name !== "json");
  if (other !== undefined)
    throw new Error(`--${flagOf(other)} does not apply to a host; its settings are in broker.json and gateway.json`);
  const { json = false } = options;
  const progress = hostProgress(json);
  const raw = selectOptions(options, (name) => HOST_OPTION.test(name));
  const [down, again, wait] = ["down", "restart", "wait"].map((command) => commandFor(command, dataDir));
  process.chdir(cwd);
  const plan = await planHost(dataDir, raw);
  if (!plan.ok) throw unchanged(plan.message);
  // The new host recalls and reports the stored variables itself. If it inherited them, they would count as named.
  for (const variable of Object.keys(plan.value.settings.variables)) Reflect.deleteProperty(process.env, variable);
  const ports = await checkNamedPorts(portsOfHost(plan.value), isOwnPort);
  if (!ports.ok) throw unchanged(ports.message);
  const problem = await certificateProblemOf(plan.value, dataDir);
  if (problem !== null) throw unchanged(problem.message);
  progress.line(await stop());
  const advise = (code: number) =>
    code !== 0 && progress.warn(`The host is stopped. Fix the cause, and run \`${again}\`.`);
  process.once("exit", advise);
  if (!detach) return runHost(dataDir, { ...raw, json });

  const logs = join(dataDir, "logs");
  mkdirSync(logs, { recursive: true, mode: 0o700 });
  // The new host is not a service, even if this command runs in one.
  const env = { ...process.env, INVOCATION_ID: "", [RESTART_VARIABLE]: "1" };
  const start = { fd: openLog(logs), cwd, env, json, progress, withinMs: READY_WITHIN_MS };
  const exitCode = await startInBackground(["host", dataDir, ...argumentsOf(raw)], start);
  if (exitCode === null) {
    process.off("exit", advise);
    throw new Error(`The host is not ready after ${READY_WITHIN_MS / 1000} s, and keeps starting. Run \`${wait}\``);
  }
  process.exitCode = exitCode;
  // For a program, `ready` is the last event.
  if (exitCode === 0 && !json)
    progress.line(
      `Running in the background; stop it with \`${down}\`. Before you stop another host, run \`${wait}\`.`,
    );
}
