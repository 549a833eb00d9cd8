/** `vitrine exec -- COMMAND`: runs a command against a temporary cluster. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { constants } from "node:os";
import { dirname, join } from "node:path";
import { spawn as crossSpawn } from "cross-spawn";
import { isKept } from "@vitrine/app-server/kept-cluster";
import type { InitOptions } from "@vitrine/app-server/load-declared";
import { errorCodeOf } from "@vitrine/app-server/outcome";
import { onPackageManagerGone } from "@vitrine/app-server/package-manager";
import type { ReadySecurity } from "@vitrine/app-server/ready-file";
import { untilReady } from "@vitrine/app-server/up-events";
import { availableServices } from "@vitrine/app-server/services";

const STOP_WITHIN_MS = 10_000;
const FORWARDED_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** The exit codes that shells use. */
const NOT_FOUND = 127;
const NOT_STARTED = 126;

export interface ExecOptions extends InitOptions {
  readonly brokers: string;
  readonly port: string;
  readonly secure?: boolean;
  readonly allowOrigin?: readonly string[];
}

/** Exits with the command's code, 128 + the number of the signal that killed it, or 1 if the cluster did not start. */
export async function exec(command: readonly string[], options: ExecOptions): Promise<void> {
  const { brokers, port, topic = [], allowOrigin = [], init } = options;
  const args = ["up", "--ephemeral", "--json", "--brokers", brokers, "--port", port];
  args.push(...topic.map((spec) => `--topic=${spec}`), ...(init === undefined ? [] : [`--init=${init}`]));
  args.push(...allowOrigin.map((origin) => `--allow-origin=${origin}`));
  if (options.secure) args.push("--secure");
  const cluster = spawn(process.execPath, [...process.execArgv, process.argv[1]!, ...args], {
    // Ctrl-C must not reach the cluster: the command may need it to clean up. It stops when the IPC channel closes.
    detached: true,
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    windowsHide: true,
  });
  let running: ChildProcess | null = null;
  let receivedSignal: NodeJS.Signals | null = null;
  const forward = (signal: NodeJS.Signals) => {
    receivedSignal = signal;
    if (running === null && cluster.connected) cluster.disconnect();
    // On a terminal the command has already received Ctrl-C, and may treat a second one as a forced exit.
    else if (signal !== "SIGINT" || !process.stdin.isTTY) running?.kill(signal);
  };
  for (const signal of FORWARDED_SIGNALS) process.on(signal, () => forward(signal));
  onPackageManagerGone(() => forward("SIGTERM"));
  const ready = await untilReady(cluster, (message) => process.stderr.write(`vitrine: ${message}\n`));
  if (!ready.ok) {
    if (receivedSignal === null) process.stderr.write(`vitrine: ${ready.message}\n`);
    process.exit(receivedSignal === null ? 1 : codeOf(null, receivedSignal));
  }
  const { brokers: nodes, gateway, token, security, dataDir } = ready.value;
  const child = crossSpawn(command[0]!, command.slice(1), {
    stdio: "inherit",
    env: {
      ...process.env,
      KAFKA_BOOTSTRAP_SERVERS: nodes.map(({ kafka }) => kafka).join(","),
      // The commands of the archive and the wheel hide it from their own Node.
      NODE_OPTIONS: (process.env["_VITRINE_CALLER_NODE_OPTIONS"] ?? process.env["NODE_OPTIONS"]) || undefined,
      _VITRINE_CALLER_NODE_OPTIONS: undefined,
      VITRINE_URL: gateway,
      VITRINE_TOKEN: token,
      ...Object.fromEntries(availableServices(ready.value).map(({ urlVariable, url }) => [urlVariable, url])),
      ...(security && securityVariables(security)),
    },
  });
  running = child;
  const exitCode = await ended(child, command[0]!);
  if (exitCode !== 0 && receivedSignal === null && child.pid !== undefined) await printReport(dataDir);
  if (!isKept(dataDir)) await stop(cluster);
  process.exit(exitCode);
}

/** Prints nothing for a cluster without findings, because most failures have nothing to do with it. */
async function printReport(dataDir: string): Promise<void> {
  const keep = process.env["VITRINE_KEEP"] === "1";
  const { text, hasFindings } = await (await import("./report.ts")).readReport({ dataDir, keep });
  if (!hasFindings && !keep) return;
  process.stderr.on("error", () => {});
  await new Promise((resolve) =>
    process.stderr.write(`vitrine: the command failed. Cluster report:\n${text}`, resolve),
  );
}

function securityVariables(security: ReadySecurity): NodeJS.ProcessEnv {
  return {
    VITRINE_USERNAME: security.username,
    VITRINE_PASSWORD: security.password,
    VITRINE_CA_FILE: security.ca_file,
    VITRINE_CLIENT_PROPERTIES: security.client_properties,
    NODE_EXTRA_CA_CERTS: withExtraCertificates(security.ca_file),
  };
}

/** Node takes one file, so certificates that the user already adds, such as a proxy's, are combined with ours. */
function withExtraCertificates(caFile: string): string {
  const extra = process.env["NODE_EXTRA_CA_CERTS"];
  if (!extra || !existsSync(extra)) return caFile;
  const combined = join(dirname(caFile), "extra-ca.pem");
  writeFileSync(combined, [caFile, extra].map((file) => readFileSync(file, "utf8")).join("\n"));
  return combined;
}

function ended(child: ChildProcess, program: string): Promise<number> {
  return new Promise((resolve) => {
    child.once("error", (error) => {
      const isMissing = errorCodeOf(error) === "ENOENT";
      process.stderr.write(
        `vitrine: ${program} ${isMissing ? "was not found" : `cannot be started: ${error.message}`}\n`,
      );
      resolve(isMissing ? NOT_FOUND : NOT_STARTED);
    });
    child.once("exit", (code, signal) => resolve(codeOf(code, signal)));
  });
}

const codeOf = (code: number | null, signal: NodeJS.Signals | null): number =>
  code ?? 128 + (signal === null ? 0 : constants.signals[signal]);

/** Closing the IPC channel causes a clean shutdown on every operating system. */
async function stop(cluster: ChildProcess): Promise<void> {
  if (cluster.exitCode !== null || cluster.signalCode !== null) return;
  const exited = once(cluster, "exit");
  const timer = setTimeout(() => cluster.kill("SIGKILL"), STOP_WITHIN_MS);
  if (cluster.connected) cluster.disconnect();
  await exited;
  clearTimeout(timer);
}
