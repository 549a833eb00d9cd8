/** `vitrine faults add|outage|move-leader|list|wait|remove|clear`. */
import { FAULT_LIMITS, type Fault, type FaultBody, type FaultList } from "@vitrine/api";
import { counted } from "@vitrine/core";
import { type ClusterApi, hasStatus } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { escapeText, table } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print, warn } from "./run-command.ts";

/** One request waits at most this long, which is below the timeout of `ClusterApi`. */
const POLL_MS = 30_000;

type SameName = "request" | "via" | "topic" | "partition" | "group" | "broker" | "error" | "applied" | "disconnect";

/** Durations are in milliseconds. */
interface AddOptions extends CommonOptions, Pick<FaultBody, SameName | "times" | "skip" | "share" | "seed"> {
  readonly clientId?: string;
  readonly transactionalId?: string;
  readonly countOnly?: boolean;
  readonly delay?: number;
  readonly responseDelay?: number;
  readonly expiresIn?: number;
}

/** Standard output has only the id, for `ID=$(vitrine faults add ...)`. */
export async function addFault(api: ClusterApi, options: AddOptions): Promise<void> {
  const { via, topic, partition, group, broker, error, applied, disconnect, times, skip, share, seed } = options;
  checkDuration("--delay", options.delay, 0, FAULT_LIMITS.delayMs);
  checkDuration("--response-delay", options.responseDelay, 0, FAULT_LIMITS.delayMs);
  checkDuration("--expires-in", options.expiresIn, 1, FAULT_LIMITS.expiryMsMax);
  if (error === undefined && disconnect === undefined && !options.delay && !options.responseDelay && !options.countOnly)
    throw new CommandError(
      "The rule has no effect; pass --error, --disconnect, --delay, --response-delay or --count-only.",
    );
  const selectors = { via, topic, partition, group, client_id: options.clientId, broker };
  const effects = { error, applied, disconnect, delay_ms: options.delay, response_delay_ms: options.responseDelay };
  const limits = { times, skip, share, seed, expires_in_ms: options.expiresIn };
  const json = {
    request: options.request,
    ...selectors,
    transactional_id: options.transactionalId,
    ...effects,
    count_only: options.countOnly,
    ...limits,
  };
  await addRule(api, json, options);
}

interface OutageOptions extends CommonOptions, Pick<FaultBody, "broker" | "via"> {
  readonly hang?: boolean;
  readonly for?: number;
  readonly schemaRegistry?: boolean;
}

export async function startOutage(api: ClusterApi, options: OutageOptions): Promise<void> {
  const { hang, broker, via, schemaRegistry, for: durationMs } = options;
  checkDuration("--for", durationMs, 1, FAULT_LIMITS.expiryMsMax);
  const outage = hang ? "hang" : "refuse";
  await addRule(api, { outage, broker, via, schema_registry: schemaRegistry, expires_in_ms: durationMs }, options);
}

export async function moveLeader(
  api: ClusterApi,
  topic: string,
  partition: number,
  options: CommonOptions & { readonly to?: number },
): Promise<void> {
  const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}/leader`;
  const moved = await api.json<{ leader: number }>("POST", path, { query: { broker: options.to } });
  await print(options, moved, String(moved.leader));
}

async function addRule(api: ClusterApi, json: object, options: CommonOptions): Promise<void> {
  const fault = await change<Fault>(api, "POST", "/faults", json);
  await print(options, fault, String(fault.id));
  const lifetime = durationText(fault.expires_ms - fault.created_ms);
  if (!options.json) warn(`Added fault rule ${fault.id}, which expires in ${lifetime}. ${fault.description}.`);
  printWarnings(fault);
}

export async function listFaults(api: ClusterApi, options: CommonOptions): Promise<void> {
  const { faults } = await api.json<FaultList>("GET", "/faults");
  const rows = faults.map(({ id, state, hits, expires_ms, holds_until_ms, description }) => [
    id,
    typeof holds_until_ms === "number" ? `${state}, still delaying` : state,
    hits,
    state === "active" ? new Date(expires_ms).toISOString() : null,
    description,
  ]);
  await print(options, faults, table([["ID", "STATE", "HITS", "EXPIRES", "RULE"], ...rows]));
  if (!options.json) faults.forEach(printWarnings);
}

/** With `--json`, the rule is also printed if the wait fails. */
export async function waitForHits(
  api: ClusterApi,
  id: number,
  options: CommonOptions & { readonly hits: number; readonly timeout: number },
): Promise<void> {
  const { hits, timeout: timeoutMs } = options;
  const deadlineMs = performance.now() + timeoutMs;
  let fault: Fault;
  do {
    const waitMs = Math.min(POLL_MS, Math.max(0, Math.ceil(deadlineMs - performance.now())));
    fault = await api.json<Fault>("GET", `/faults/${id}`, { query: { hits, wait: `${waitMs}ms` } });
  } while (fault.hits < hits && fault.state === "active" && performance.now() < deadlineMs);
  if (fault.hits >= hits) return print(options, fault, `Fault rule ${id} has ${counted(fault.hits, "hit")}.`);
  if (options.json) await print(options, fault, "");
  const reason = {
    active: `after ${durationText(timeoutMs)}`,
    exhausted: `and has ended because of --times ${fault.rule.times}`,
    expired: "and has expired",
    removed: "and was removed",
  }[fault.state];
  const passed = fault.selected - fault.hits;
  const notes = [
    fault.description,
    ...(fault.rule.outage ? ["An outage counts only HTTP and WebSocket requests, not Kafka clients"] : []),
    ...(fault.selected === 0 && !fault.rule.outage ? ["No request matched it"] : []),
    ...(passed > 0 ? [`--skip or --share let ${counted(passed, "matching request")} pass`] : []),
    ...fault.warnings.map((warning) => `Warning: ${warning}`),
  ];
  const sentences = notes.map((note) => (note.endsWith("?") ? note : `${note}.`)).join(" ");
  throw new CommandError(`Fault rule ${id} has ${fault.hits} of ${counted(hits, "hit")} ${reason}. ${sentences}`);
}

export async function removeFault(api: ClusterApi, id: number, options: CommonOptions): Promise<void> {
  const fault = await change<Fault>(api, "DELETE", `/faults/${id}`);
  await print(options, fault, removedText(fault));
}

export async function clearFaults(api: ClusterApi, options: CommonOptions): Promise<void> {
  const { faults } = await change<FaultList>(api, "DELETE", "/faults");
  await print(options, faults, faults.map(removedText).join("\n") || "There are no fault rules.");
}

/** The server's response to a missing start-up token describes an HTTP header. */
async function change<Reply>(api: ClusterApi, method: string, path: string, json?: unknown): Promise<Reply> {
  try {
    return await api.json<Reply>(method, path, { json });
  } catch (error) {
    if (!hasStatus(error, 401) || api.location.url.startsWith("https:") || api.location.login) throw error;
    const problem = api.location.token === null ? "No token was given" : "The token was rejected";
    throw new CommandError(`${problem}; pass the cluster's start-up token with --token or VITRINE_TOKEN.`);
  }
}

function removedText({ id, hits, description }: Fault): string {
  return escapeText(`Removed fault rule ${id} after ${counted(hits, "hit")}. ${description}.`);
}

function printWarnings({ id, warnings }: Fault): void {
  for (const warning of warnings) warn(`Warning for fault rule ${id}: ${warning}`);
}

/** The server would name the field in milliseconds instead of the flag. */
function checkDuration(flag: string, ms: number | undefined, minMs: number, maxMs: number): void {
  if (ms === undefined || (ms >= minMs && ms <= maxMs)) return;
  throw new CommandError(`${flag} must be from ${minMs}ms to ${durationText(maxMs)}, not ${durationText(ms)}.`);
}

/** In the form that the flags take. */
function durationText(ms: number): string {
  const units = Object.entries({ h: 3_600_000, m: 60_000, s: 1_000 });
  const [unit, unitMs] = units.find(([, size]) => ms >= size && ms % size === 0) ?? ["ms", 1];
  return `${ms / unitMs}${unit}`;
}
