/** `vitrine brokers`. */
import {
  type BrokerDrain,
  type BrokerSummary,
  type CancelledReassignments,
  type ClusterReply,
  CREDENTIALS_WARNING,
  type ReassignmentPlan,
} from "@vitrine/api";
import { counted, countedWithInternal } from "@vitrine/core";
import { checkRemovable, drainBroker, removeBroker, runPlan } from "@vitrine/app-server/broker-moves";
import { megabytes } from "@vitrine/app-server/byte-progress";
import { type ClusterApi, hasStatus, retrying } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { commandFor, quoted } from "@vitrine/app-server/command-name";
import { table } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print, warn, write } from "./run-command.ts";

const PROGRESS_INTERVAL_MS = 2_000;

type Flag = "execute" | "dryRun" | "cancel" | "fewerReplicas" | "acceptReplication" | "force";
type MoveOptions = CommonOptions & { readonly throttle?: number } & Partial<Record<Flag, boolean>>;

export async function listBrokers(api: ClusterApi, options: CommonOptions): Promise<void> {
  const brokers = await api.list<BrokerSummary>("/brokers");
  const stateOf = ({ state, cordoned }: BrokerSummary) => (cordoned ? `${state}, cordoned` : state);
  const rows = brokers.map((one) => [one.id, one.kafka, stateOf(one), one.replicas, one.leaders]);
  await print(options, brokers, table([["BROKER", "ADDRESS", "STATE", "REPLICAS", "LEADERS"], ...rows]));
}

export async function addBroker(api: ClusterApi, options: CommonOptions): Promise<void> {
  const added = await api.json<{ id: number }>("POST", "/brokers");
  const next = commandLine("balance --execute", options);
  await print(options, added, `Broker ${added.id} has joined. \`${next}\` moves replicas onto it.`);
}

export async function balance(api: ClusterApi, options: MoveOptions): Promise<void> {
  const { throttle, force } = options;
  if (options.cancel) {
    const reply = await api.json<CancelledReassignments>("DELETE", "/reassignments", { query: { force } });
    return print(options, reply, `Cancelled ${counted(reply.cancelled.length, "move")}.`);
  }
  const accepts = options.acceptReplication && { accept_replication: true };
  const plan = await preview(api, "POST", "/reassignments", { spread: true, ...accepts });
  await print(options, plan, planText(plan));
  if (!options.execute) return warn("This is a preview; pass --execute to apply it.");
  const undo = commandLine("balance --cancel", options);
  await runPlan(api, plan, throttle, (left) => report(undo, left, left.partitions, left.internal_partitions), force);
  const remaining = await retrying(() => preview(api, "POST", "/reassignments", { spread: true }));
  const undone = copiesOf(plan).intersection(copiesOf(remaining)).size;
  if (undone > 0) throw new CommandError(`The balance was cancelled with ${counted(undone, "move")} left.`);
  if (!options.json) await write("No moves remain.\n");
}

/** Identifies the moves that add a replica, by the state that they start from. */
function copiesOf({ partitions }: ReassignmentPlan): Set<string> {
  const copies = partitions.filter(({ replicas, before }) => replicas.some((id) => !before.includes(id)));
  return new Set(copies.map(({ topic, partition, before }) => `${topic}/${partition}/${before.join()}`));
}

export async function drain(api: ClusterApi, id: number, options: MoveOptions, removes: boolean): Promise<void> {
  const path = `/brokers/${id}/drain`;
  const next = commandLine("balance --execute", options);
  const kept = `Broker ${id} accepts replicas again. \`${next}\` moves replicas and leaders back onto it.`;
  if (options.cancel) return print(options, await api.json("DELETE", path, { query: { force: options.force } }), kept);
  const { throttle, fewerReplicas = false, force } = options;
  const json = { fewer_replicas: fewerReplicas, ...(force && { force }), ...(throttle !== undefined && { throttle }) };
  if (removes) await retrying(() => checkRemovable(api, id), { onRetry });
  const plan = await preview(api, "PUT", path, json).catch((error: unknown) => {
    if (!hasStatus(error, 422) || !error.problem.hint?.includes("fewer_replicas")) throw error;
    throw new CommandError(`${error.problem.detail}; start or add a broker, or pass --fewer-replicas`);
  });
  await print(options, plan, planText(plan));
  if (options.dryRun) return;
  // `vitrine up` deletes the directory of a broker that it runs.
  const keepsFiles =
    removes && (await retrying(() => api.json<ClusterReply>("GET", "/cluster"))).processes.length === 0;
  await (removes ? removeBroker : drainBroker)(api, id, json, (left) =>
    report(commandLine(`drain ${id} --cancel`, options), left, left.replicas, left.internal_replicas),
  );
  if (!options.json) await write(`Broker ${id} is ${removes ? "removed from the cluster" : "drained"}.\n`);
  if (keepsFiles) warn(`Warning: ${CREDENTIALS_WARNING}`);
}

/** A first request waits for a controller election, but not for a wrong address. */
function onRetry(error: CommandError): void {
  if (hasStatus(error, 0)) throw error;
}

const preview = (api: ClusterApi, method: string, path: string, json: object) =>
  retrying(() => api.json<ReassignmentPlan>(method, path, { query: { dry_run: 1 }, json }), { onRetry });

function planText({ effect: { text, bytes, brokers, risks } }: ReassignmentPlan): string {
  const rows = brokers.map((one) => [
    one.broker,
    `${one.replicas_before} -> ${one.replicas_after}`,
    `${one.preferred_before} -> ${one.preferred_after}`,
  ]);
  return [
    table([["BROKER", "REPLICAS", "PREFERRED LEADERS"], ...rows]),
    bytes > 0 ? `${text} That is ${megabytes(bytes)}.` : text,
    ...risks.map((risk) => `Warning: ${risk.text}${risk.fix ? ` To avoid this, ${risk.fix}.` : ""}`),
  ].join("\n");
}

function commandLine(command: string, { url, user, caFile, dataDir = "data" }: CommonOptions): string {
  const given = [
    url && `--url ${quoted(url)}`,
    user && `--user ${quoted(user)}`,
    caFile && `--ca-file ${quoted(caFile)}`,
  ];
  return commandFor(["brokers", command, ...given.filter(Boolean)].join(" "), dataDir);
}

let reportedMs: number | null = null;

function report(undo: string, left: Partial<BrokerDrain>, partitions: number, internal = 0): void {
  const { bytes_left, seconds_left, waiting_for = [], paused_for: full } = left;
  if (partitions === 0 || performance.now() - (reportedMs ?? -Infinity) < PROGRESS_INTERVAL_MS) return;
  if (reportedMs === null) warn("The moves continue if you interrupt this command; run it again to finish.");
  reportedMs = performance.now();
  const parts = [
    `${countedWithInternal(partitions, internal, "partition")} left`,
    bytes_left === null ? "a broker is not responding" : bytes_left && megabytes(bytes_left),
    seconds_left && `about ${seconds_left} s`,
    ...waiting_for.map((id) => `waiting for broker ${id}`),
    full && `paused for lack of disk space on broker ${full.join(", ")}: free space there, or run \`${undo}\``,
  ];
  warn(parts.filter(Boolean).join(", "));
}
