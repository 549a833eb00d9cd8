/**
 * Runs one node in this process, under a supervisor or as `vitrine broker`. Exit codes: 0 clean shutdown, 1 failed to
 * start, 2 fatal error (a disk failure or a bug).
 */
import { readFileSync } from "node:fs";
import { prepareStorageThread } from "@vitrine/storage/sqlite/start-thread";
import { recoverCommand } from "../command-name.ts";
import { ESTABLISHED_VARIABLE } from "../data-directory/established.ts";
import { exitAfterFatalError } from "../fatal-exit.ts";
import { followSupervisorExits } from "../supervisor/exit-history.ts";
import { limitHeapGrowth } from "../supervisor/heap-flags.ts";
import { followSupervisorHold } from "../supervisor/hold-channel.ts";
import { onShutdownRequest } from "../up/shutdown-triggers.ts";
import { parseNodeConfig, secretFrom } from "./config.ts";
import { joinSupervision } from "./supervision.ts";
import type { RunningNode } from "./wire.ts";

/** Shutdown timeout after the supervisor has died. It can be short, because the log files are crash-safe. */
const ORPHAN_STOP_WITHIN_MS = 1_000;
const SIGNAL_STOP_WITHIN_MS = 10_000;

export async function runNode(path: string | undefined, { isSupervised = false } = {}): Promise<void> {
  // Lets the storage open sealed files as immutable. better-sqlite3 reads this when it is first used.
  process.env["SQLITE_USE_URI"] = "1";
  // Signals and supervisor messages can arrive before the node has started.
  let node: RunningNode | null = null;
  let ending = false;
  const end = (options: { transferLeadership: boolean; withinMs: number }) => {
    if (ending) return;
    ending = true;
    // Exit even if the shutdown hangs.
    setTimeout(() => process.exit(2), options.withinMs + 500).unref();
    void (node?.stop(options) ?? Promise.resolve()).then(
      () => process.exit(0),
      () => process.exit(2),
    );
  };
  const supervision = joinSupervision(isSupervised, {
    onControl(message) {
      switch (message.type) {
        case "stop":
          return end(message);
        case "isolate":
        case "rejoin":
          node?.isolate(message.type === "isolate");
          return supervision.isolation(message.type === "isolate");
        case "damage-lab-replica":
          return node?.damageLabReplica();
        case "full-disk":
          return node?.playFullDisk(message.forMs);
      }
    },
    onOrphaned: () => end({ transferLeadership: false, withinMs: ORPHAN_STOP_WITHIN_MS }),
  });
  const hold = isSupervised ? followSupervisorHold() : undefined;
  const exits = isSupervised ? followSupervisorExits() : undefined;
  if (!isSupervised) onShutdownRequest(() => end({ transferLeadership: true, withinMs: SIGNAL_STOP_WITHIN_MS }), "npx");
  const fail = async (message: string) => {
    process.stderr.write(`vitrine: ${message}\n`);
    await supervision.failed(message);
    process.exit(1);
  };

  if (path === undefined) return fail("a configuration file is required: --config broker.json");
  const text = readText(path);
  if (text === null) return fail(`cannot read the configuration file ${path}`);
  // A supervisor has already added the stored settings, and checked the directory.
  const own = isSupervised ? null : await (await import("./standalone-settings.ts")).standaloneSettings(text, path);
  if (own?.ok === false) return fail(own.message);
  const parsed = parseNodeConfig(text, process.env, path);
  if (!parsed.ok) return fail(parsed.message);
  const { config } = parsed;
  const secretText = readText(config.secretFile) ?? "";
  const securedSecret = secretText.trimStart().startsWith("{") ? secretFrom(secretText, "securedSecret") : null;
  if (securedSecret !== null && config.properties.get("vitrine.http.authentication.enable") !== "true")
    return fail(
      `${config.secretFile} belongs to a secured cluster, but ${path} has no security settings; use the broker.json ` +
        "in the node's directory, or turn security off with `vitrine up --no-secure`.",
    );
  const secret = securedSecret ?? secretFrom(secretText);
  if (secret === null) return fail(`cannot read the cluster secret from ${config.secretFile}`);
  prepareStorageThread();
  const { startNode } = await import("./wire.ts");
  const started = await startNode({
    config,
    secret,
    hold,
    exits,
    recoverCommand: recoverCommand(path),
    establishedFile: isSupervised ? process.env[ESTABLISHED_VARIABLE] : undefined,
    onReady: () => supervision.ready(),
    onStandby: (message) => supervision.standby(message),
    onFatal: exitAfterFatalError,
  });
  if (!started.ok) return fail(started.message);
  node = started.node;
  const saveError = own?.value.save();
  if (saveError) return fail(saveError);
  limitHeapGrowth();
}

function readText(path: string): string | null {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return null;
  }
}
