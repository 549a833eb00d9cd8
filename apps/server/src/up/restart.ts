/** `vitrine restart`: starts a data directory's cluster again with its remembered options (SPEC.md). */
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { commandFor } from "../command-name.ts";
import { brokerSlots, fitClusterFile, parseClusterFile } from "../data-directory/cluster-file.ts";
import { inspectLock, isForeign, runningPids } from "../data-directory/cluster-lock.ts";
import { hostCommand, ownerOf, redirection } from "../data-directory/directory-advice.ts";
import { refusalOfUp } from "../data-directory/refusal-of-up.ts";
import { type RecognizedDirectory, recognizeDirectory } from "../data-directory/directory-kind.ts";
import { type LastHostRun, readHostRun } from "../host/last-host-run.ts";
import { checkPorts, type ClusterPorts, portBlock } from "../layout/ports.ts";
import { checkSetting, environmentSettings } from "../node/config.ts";
import { settingOf } from "../node/setting-variables.ts";
import type { Outcome } from "../outcome.ts";
import { removedNames } from "../secure/required-settings.ts";
import { upDetached } from "./detach.ts";
import {
  argumentsOf,
  flagOf,
  type LastRun,
  optionWords,
  readLastRun,
  replacedItems,
  RESTART_VARIABLE,
  selectOptions,
  withAbsolutePaths,
} from "./last-run.ts";
import { planNetwork } from "./network-plan.ts";
import { createProgress, ignoreClosedOutput, type Progress } from "./progress.ts";
import { forgetSettings, isStoredOption, isStoredVariable } from "./recall-settings.ts";
import type { RawUpOptions } from "./up-options.ts";
import { readInputs, up } from "./up.ts";

interface RestartOptions extends RawUpOptions {
  readonly detach?: boolean;
}

export async function restart(
  { detach = true, forget = [], ...given }: RestartOptions,
  stop: (dataDir: string) => Promise<Outcome<string>>,
): Promise<void> {
  const progress = createProgress(process.stdout, process.stderr, given.json ?? false);
  const [dataDir, ownCwd] = [resolve(given.dataDir ?? "data"), process.cwd()];
  ignoreClosedOutput();
  const directory = recognizeDirectory(dataDir);
  const refusal = refusalOfRestart(directory);
  if (refusal !== null) {
    progress.fail(refusal);
    process.exitCode = 1;
    return;
  }
  try {
    if (!existsSync(dataDir))
      throw new Error(`${dataDir} does not exist. Pass the cluster's --data-dir, or start a new cluster with \`up\`.`);
    const lock = valueOf(inspectLock(dataDir));
    const isRunning = lock !== null && runningPids([lock]).length > 0;
    const last = readLastRun(dataDir);
    if (isRunning && lock.ready === null) throw new Error(`The cluster in ${dataDir} is starting; retry later.`);
    if (directory.kind === "host") {
      const run = rememberedHostRun(directory, isRunning ? lock.pid : null);
      const options = await recall(run, withAbsolutePaths(given), forget, progress);
      const { restartHost } = await import("../host/restart-host.ts");
      const isOwnPort = (port: number) => isRunning && (run.ports?.includes(port) ?? true);
      const request = { dataDir, options, cwd: existsSync(run.cwd) ? run.cwd : ownCwd, detach, isOwnPort };
      return await restartHost({ ...request, stop: async () => valueOf(await stop(dataDir)) });
    }
    if (last === null || isForeign(dataDir) || (isRunning && lock.pid !== last.pid))
      throw new Error(
        `${dataDir} has no remembered options; only \`up\` stores them, and older releases did not. Run ` +
          `${isRunning ? `\`${commandFor("down", dataDir)}\`, then ` : ""}\`${commandFor("up", dataDir)}\` with ` +
          "your options. Restart a container in the way that you started it.",
      );
    const raw = await recall(last, { ...withAbsolutePaths(given), dataDir }, forget, progress);
    const cwd = existsSync(last.cwd) ? last.cwd : ownCwd;
    const plainRestart = commandFor("restart", dataDir);
    process.chdir(cwd);
    await checkStart(raw, isRunning ? last.ports : null).catch((error: unknown) => {
      throw new Error(
        `${errorMessageOf(error).replace(/\.$/, "")}.\nNothing was changed. --forget NAME drops a remembered option.`,
      );
    });
    progress.line(valueOf(await stop(dataDir)));
    // An init file can still fail once the cluster runs.
    const advice = `The cluster is stopped. To start it with its remembered options: ${plainRestart}`;
    process.once("exit", (code) => code !== 0 && progress.warn(advice));
    process.env[RESTART_VARIABLE] = "1";
    if (!detach) return up(raw);
    // The commands in the summary must work in the user's directory.
    process.chdir(ownCwd);
    return upDetached(raw, ["up", ...argumentsOf(raw)], cwd);
  } catch (error) {
    progress.fail(`${errorMessageOf(error)}.`);
    process.exitCode = 1;
  }
}

/** null for the directory of a cluster or a host, which may have remembered options. */
function refusalOfRestart(directory: RecognizedDirectory): string | null {
  const { path, kind } = directory;
  if (ownerOf(directory) !== null) return redirection("restart", directory);
  if (recognizeDirectory(dirname(path)).kind === "bundle-backup") return refusalOfUp(directory);
  if (kind === "operator" || kind === "bundle")
    return `${redirection("restart", directory)} Before each host, run \`${commandFor("wait", path)}\`.`;
  return kind === "host" ? null : refusalOfUp(directory);
}

/** LR6. Throws unless this command can start the host in the way that it ran. `running`: the lock holder's pid. */
function rememberedHostRun({ path, hasStrayCluster }: RecognizedDirectory, running: number | null): LastHostRun {
  const last = readHostRun(path);
  const manually = `\`${commandFor("down", path)}\`, then \`${hostCommand(path)}\` with the options and variables that it had`;
  if (last?.isService && (running === null || running === last.pid))
    throw new Error(
      `The host in ${path} was started as a service. Run \`systemctl restart vitrine\`, or restart its container. ` +
        `To run it by hand instead, run ${manually}`,
    );
  if (last === null || hasStrayCluster || isForeign(path) || (running !== null && running !== last.pid))
    throw new Error(
      `The host in ${path} has no remembered options; it stores them once it is ready, and older releases did not. ` +
        `Run ${manually}. Under systemd, run \`systemctl restart vitrine\` instead`,
    );
  return last;
}

/** Returns the options of the new run, and sets its variables. The start itself adds the stored settings. */
async function recall(
  last: Pick<LastRun, "options" | "variables">,
  given: RawUpOptions,
  forget: readonly string[],
  progress: Progress,
) {
  valueOf(await forgetSettings(forget, Object.keys(last.options)));
  const dropped = removedNames(process.env);
  if (given.secure) dropped.push("insecure");
  const kept = selectOptions(last.options, (name) => !dropped.includes(flagOf(name)) && !isStoredOption(name));
  const reused = optionWords(selectOptions(kept, (name) => !Object.hasOwn(given, name)));
  for (const [name, value] of Object.entries(last.variables)) {
    if (dropped.includes(settingOf(name)) || Object.hasOwn(process.env, name)) continue;
    // An earlier release may have stored a setting that is gone.
    const check = checkSetting(settingOf(name), "");
    if (check.ok && check.effect !== "applied") continue;
    if (value === null) throw new Error(`The value of ${name} is not stored. Set it again, or add --forget ${name}.`);
    if (isStoredVariable(name)) continue;
    Object.assign(process.env, { [name]: value });
    reused.unshift(name);
  }
  if (reused.length > 0) progress.line(`Reusing ${reused.join(" ")}`);
  const replaced = optionWords(replacedItems(last.options, given));
  if (replaced.length > 0) progress.warn(`The given options replace ${replaced.join(" ")}; repeat it to use both.`);
  return { ...kept, ...given };
}

/** LR5: the checks of `up` that change nothing and need no lock. */
async function checkStart(raw: RawUpOptions, running: ClusterPorts | null): Promise<void> {
  // This check would empty a pipe before the new supervisor reads it.
  const pipe = argumentsOf(raw).find((word) => existsSync(word) && statSync(word).isFIFO());
  if (pipe !== undefined) throw new Error(`${pipe} is a pipe, but restart needs a file.`);
  const { options, declared } = valueOf(await readInputs(raw));
  for (const [name, value] of environmentSettings(process.env)) {
    const check = checkSetting(name, value);
    if (!check.ok) throw new Error(check.message);
  }
  const [path, file] = [options.dataDir, join(options.dataDir, "cluster.json")];
  const known = valueOf(parseClusterFile(readFileSync(file, "utf8"), file));
  const cluster = valueOf(fitClusterFile(known, options, path));
  const { length } = cluster.brokers;
  const topic = declared?.topics.find(({ replication, wasApplied }) => !wasApplied && (replication ?? 0) > length);
  if (topic)
    throw new Error(`${topic.at}: replication factor ${topic.replication} exceeds the broker count, ${length}.`);
  const directory = { path, cluster, wasSecured: known.isSecured === true };
  const { listeners, isSecured } = valueOf(await planNetwork(options, directory, { warn() {} }));
  if (cluster.isSecured) {
    const { readCredentials } = await import("../secure/cluster-security.ts");
    const { files } = await readCredentials({ options, directory, listeners });
    await (await import("../secure/node-certificates.ts")).checkAuthority(files, cluster.clusterId);
  }
  const block = portBlock(options.port, brokerSlots(cluster), cluster.controllers.length, isSecured || !!listeners);
  valueOf(await checkPorts(block, options.host, listeners, running));
}

function valueOf<Value>(outcome: Outcome<Value>): Value {
  if (!outcome.ok) throw new Error(outcome.message);
  return outcome.value;
}
