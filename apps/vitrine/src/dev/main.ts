/**
 * `pnpm dev [OPTIONS OF vitrine up]`: a cluster that restarts when its sources change, and the console on Vite's
 * development server with hot reload.
 */
import { globSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { onPackageManagerGone } from "../../../server/src/up/package-manager.ts";
import { ROOT } from "../root.ts";
import { startConsoleServer } from "./console-server.ts";
import { DevCluster } from "./dev-cluster.ts";
import { ErrorFollower } from "./error-follower.ts";

const SOURCE_DIRS = ["packages/*/src", "apps/{cli,server}/src"];
const SOURCE_FILE = /(?<!\.test)\.(ts|sql)$/;
/** Editors and git write several files in quick succession. */
const DEBOUNCE_MS = 200;
const ERROR_POLL_MS = 250;
const HELP = `Usage: pnpm dev [options of vitrine up]

Starts a cluster that restarts when a server source file changes, and serves the console with hot reload, signed in.
Errors and other output of the cluster's processes are printed here.
Example: pnpm dev --brokers 1 --data-dir /tmp/vitrine-dev
`;

const args = process.argv.slice(2);
if (args.includes("--help") || args.includes("-h")) {
  process.stdout.write(HELP);
  process.exit(0);
}

const print = (line: string) => void process.stdout.write(`${line}\n`);

// The errors of a start that fails matter most, so the directory must be known before the cluster reports it.
const { values } = parseArgs({ args, options: { "data-dir": { type: "string", default: "data" } }, strict: false });
let dataDir = resolve(String(values["data-dir"]));
let errors = new ErrorFollower(dataDir);
const printErrors = () => errors.poll().forEach(print);
setInterval(printErrors, ERROR_POLL_MS).unref();

const consoleServer = await startConsoleServer();
const cluster = new DevCluster(args, {
  onReady(ready) {
    consoleServer.useCluster(ready);
    // With `--ephemeral`, each start has a new directory.
    if (ready.dataDir !== dataDir) errors = new ErrorFollower((dataDir = ready.dataDir));
    print(`Ready. Press Ctrl-C to stop.
  Console    ${consoleServer.url}  (hot reload, signed in)
  HTTP       ${ready.gateway}
  Brokers    ${ready.brokers.map(({ http }) => http).join(", ")}  (the same API, in each broker's process)
  Kafka      ${ready.brokers.map(({ kafka }) => kafka).join(",")}
  Processes  ${ready.brokers.map(({ id, pid }) => `broker ${id}: ${pid}`).join(", ")}  (kill -USR1 PID to debug one)
  Token      ${ready.token}`);
  },
  onWarning: print,
  onFailure(message) {
    printErrors();
    print(`${message}\nWaiting for a source change to start again.`);
  },
});

const sourceDirs = globSync(SOURCE_DIRS, { cwd: ROOT }).map((dir) => join(ROOT, dir));
let isStopping = false;
let timer: NodeJS.Timeout | undefined;
consoleServer.watch(sourceDirs, (path) => {
  if (isStopping || !SOURCE_FILE.test(path)) return;
  clearTimeout(timer);
  timer = setTimeout(() => {
    print(`${relative(ROOT, path)} changed; restarting the cluster ...`);
    cluster.restart();
  }, DEBOUNCE_MS);
});

async function stop(): Promise<void> {
  if (isStopping) return;
  isStopping = true;
  clearTimeout(timer);
  await Promise.all([cluster.stop(), consoleServer.close()]);
  print("Stopped.");
  process.exit(0);
}

// Vite's own SIGTERM handler would exit before the cluster has stopped.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.removeAllListeners(signal).on(signal, () => void stop());
onPackageManagerGone(() => void stop());
print("Starting the cluster ...");
cluster.restart();
