/** `vitrine exec -- COMMAND`: a cluster for one command, there when it starts and gone when it ends. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { spawn as crossSpawn } from "cross-spawn";
import type { InitOptions } from "./init/load-declared.ts";
import { errorCodeOf } from "./outcome.ts";
import { onPackageManagerGone } from "./package-manager.ts";
import { untilReady } from "./up-events.ts";

const STOP_WITHIN_MS = 10_000;
const PASSED_ON = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** As shells have it. */
const NOT_FOUND = 127;
const NOT_STARTED = 126;

export interface ExecOptions extends InitOptions {
  readonly brokers: string;
  readonly port: string;
}

/** Ends this process with the command's exit code, 128 and the signal's number if one ended it, 1 when the cluster does not start. */
export async function exec(command: readonly string[], options: ExecOptions): Promise<void> {
  const { brokers, port, topic = [], init } = options;
  const args = ["up", "--ephemeral", "--json", "--brokers", brokers, "--port", port];
  args.push(...topic.map((spec) => `--topic=${spec}`), ...(init === undefined ? [] : [`--init=${init}`]));
  const cluster = spawn(process.execPath, [...process.execArgv, process.argv[1]!, ...args], {
    // Ctrl-C is for the command, which may still need the cluster to clean up. The channel ends the cluster with this process, however that ends.
    detached: true,
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    windowsHide: true,
  });
  let running: ChildProcess | null = null;
  let asked: NodeJS.Signals | null = null;
  const passOn = (signal: NodeJS.Signals) => {
    asked = signal;
    if (running === null && cluster.connected) cluster.disconnect();
    // On a terminal the command has had Ctrl-C already, and takes a second one for impatience.
    else if (signal !== "SIGINT" || !process.stdin.isTTY) running?.kill(signal);
  };
  for (const signal of PASSED_ON) process.on(signal, () => passOn(signal));
  onPackageManagerGone(() => passOn("SIGTERM"));
  const ready = await untilReady(cluster, (sentence) => process.stderr.write(`vitrine: ${sentence}\n`));
  if (!ready.ok) {
    if (asked === null) process.stderr.write(`vitrine: ${ready.sentence}\n`);
    process.exit(asked === null ? 1 : codeOf(null, asked));
  }
  const { brokers: nodes, gateway, token, schema_registry: schemas, connect } = ready.value;
  const child = crossSpawn(command[0]!, command.slice(1), {
    stdio: "inherit",
    env: {
      ...process.env,
      KAFKA_BOOTSTRAP_SERVERS: nodes.map(({ kafka }) => kafka).join(","),
      VITRINE_URL: gateway,
      VITRINE_TOKEN: token,
      ...(schemas && { SCHEMA_REGISTRY_URL: schemas }),
      ...(connect && { CONNECT_URL: connect }),
    },
  });
  running = child;
  const exitCode = await ended(child, command[0]!);
  await stop(cluster);
  process.exit(exitCode);
}

function ended(child: ChildProcess, program: string): Promise<number> {
  return new Promise((resolve) => {
    child.once("error", (error) => {
      const isMissing = errorCodeOf(error) === "ENOENT";
      process.stderr.write(
        `vitrine: ${program} ${isMissing ? "is not found" : `cannot be started: ${error.message}`}\n`,
      );
      resolve(isMissing ? NOT_FOUND : NOT_STARTED);
    });
    child.once("exit", (code, signal) => resolve(codeOf(code, signal)));
  });
}

const codeOf = (code: number | null, signal: NodeJS.Signals | null): number =>
  code ?? 128 + (signal === null ? 0 : constants.signals[signal]);

/** By its channel, which ends it in order on every system. */
async function stop(cluster: ChildProcess): Promise<void> {
  if (cluster.exitCode !== null || cluster.signalCode !== null) return;
  const exited = once(cluster, "exit");
  const timer = setTimeout(() => cluster.kill("SIGKILL"), STOP_WITHIN_MS);
  if (cluster.connected) cluster.disconnect();
  await exited;
  clearTimeout(timer);
}
