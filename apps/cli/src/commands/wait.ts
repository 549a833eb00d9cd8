/** `vitrine wait`: paces a rolling restart. */
import { setTimeout as delay } from "node:timers/promises";
import type { ClusterReply, TopicSummary } from "@vitrine/api";
import { counted, errorMessageOf } from "@vitrine/core";
import { openBundleDirectory } from "@vitrine/app-server/bundle-directory";
import { ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { recognizeDirectory } from "@vitrine/app-server/directory-kind";
import type { Send } from "@vitrine/app-server/send-request";
import { fetchFor } from "./credentials.ts";
import { type ClusterOptions, locateCluster } from "./locate-cluster.ts";
import { runAction, warn, write } from "./run-command.ts";

const POLL_INTERVAL_MS = 500;
const NAMED_MAX = 10;
const REQUEST_TIMEOUT_MS = 5_000;
/** Longer than the controller takes to miss a voter. */
const STEADY_MS = 3_000;
/** The next stop moves partitions to the restarted node, to which librdkafka may take this long to reconnect. */
const STEADY_AFTER_OUTAGE_MS = 10_000;
const CLUSTER_CHECK = /^(?:controller|voters|brokers|fitness|replicas|redundancy)(?::|$)/;

interface Target {
  readonly urls: readonly string[];
  readonly send: Send;
}

export function wait(options: ClusterOptions & { timeout: number; allowDowntime?: boolean }): Promise<void> {
  return runAction(async () => {
    const deadlineMs = performance.now() + options.timeout * 1000;
    let target: Target | string = await findTarget(options);
    let [steadySinceMs, printed] = [Infinity, ""];
    for (; ; await delay(POLL_INTERVAL_MS)) {
      // A node that was just started may not have published its address yet.
      if (typeof target === "string") target = await findTarget(options);
      const { failing, isReachable } = await probeAll(target);
      const lasting = failing.find((line) => line.startsWith("redundancy"));
      const pending = failing.filter((line) => !line.startsWith("redundancy")).join("; ");
      const nowMs = performance.now();
      steadySinceMs = pending === "" ? Math.min(steadySinceMs, nowMs) : Infinity;
      if (nowMs - steadySinceMs >= (printed === "" ? STEADY_MS : STEADY_AFTER_OUTAGE_MS)) {
        await warnOfReplacedInstallations(target);
        if (lasting === undefined) return write("The cluster is in sync. You can stop one node.\n");
        const topics = await topicsAtRisk(target);
        const text = `The cluster is in sync, but stopping a node can interrupt clients (${lasting}${topics}).`;
        if (options.allowDowntime) return write(`${text}\n`);
        throw new CommandError(`${text} Add replicas, or pass --allow-downtime.`);
      }
      if (pending === "") continue;
      if (nowMs >= deadlineMs)
        throw new CommandError(
          `The cluster is not in sync after ${options.timeout} s, so do not stop another node: ${pending}`,
          isReachable ? EXIT.failed : EXIT.unreachable,
        );
      if (pending !== printed) warn(`waiting: ${(printed = pending)}`);
    }
  });
}

/** A string is the reason why there is no target yet. */
async function findTarget(options: ClusterOptions): Promise<Target | string> {
  const { url, dataDir } = options;
  if (url === undefined && dataDir !== undefined && recognizeDirectory(dataDir).reachesHosts)
    try {
      const { members, fetch: send } = await openBundleDirectory(dataDir);
      return { urls: members.flatMap(({ brokerUrl, gatewayUrl }) => [brokerUrl, gatewayUrl]), send };
    } catch (error) {
      throw new CommandError(`Cannot read the bundle in ${dataDir}: ${errorMessageOf(error)}`);
    }
  const location = locateCluster(options);
  if (location.ok) return { urls: [location.value.url], send: await fetchFor(location.value) };
  if (url === undefined) return location.message;
  throw new CommandError(location.message, EXIT.unreachable);
}

async function probeAll(target: Target | string): Promise<{ failing: string[]; isReachable: boolean }> {
  if (typeof target === "string") return { failing: [target], isReachable: false };
  let silent = 0;
  const lines = target.urls.map((url) =>
    probe(url, target.send).catch((error: unknown) => {
      silent++;
      return [`${url} does not respond (${errorMessageOf((error as Error).cause ?? error)})`];
    }),
  );
  // The processes learn of a change at different times, so only one report of each check is kept.
  const byCheck = Map.groupBy((await Promise.all(lines)).flat(), (line) => line.split(/:? /)[0]);
  // A process that has not accepted the credentials gives only the check's name.
  const bestOf = (reports: string[]) => reports.find((line) => line.includes(" ")) ?? reports[0]!;
  return { failing: Array.from(byCheck.values(), bestOf), isReachable: silent < lines.length };
}

/** Waiting does not help such a host: it needs the restart that this command paces. */
async function warnOfReplacedInstallations(target: Target | string): Promise<void> {
  if (typeof target === "string") return;
  const pages = target.urls.map((url) =>
    target
      .send(`${url}/readyz?verbose=1`, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) })
      .then((response) => response.text())
      .catch(() => ""),
  );
  const lines = (await Promise.all(pages)).flatMap((page) => page.match(/(?<=^\[[+-]\] )installation.*/m) ?? []);
  for (const line of new Set(lines)) warn(`a host needs a restart (${line})`);
}

/** `/readyz` is public and names no topics. Empty if the caller may not list them. */
async function topicsAtRisk(target: Target | string): Promise<string> {
  if (typeof target === "string") return "";
  const lists = target.urls.map((url) =>
    new ClusterApi({ url, token: null }, target.send).list<TopicSummary>("/topics", { internal: 1 }).catch(() => []),
  );
  const topics = (await Promise.all(lists)).flat().filter(({ replication, min_isr = 1 }) => replication <= min_isr);
  const names = [...new Set(topics.map(({ name }) => name))];
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return names.length === 0 ? "" : `, in ${names.slice(0, NAMED_MAX).join(", ")}${more}`;
}

/** The failing checks of one process. */
async function probe(url: string, send: Send): Promise<string[]> {
  const get = async (path: string) => {
    const response = await send(url + path, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
    return { status: response.status, text: await response.text() };
  };
  const failingIn = ({ status, text }: { status: number; text: string }) => {
    if (text.startsWith("not ready\n")) {
      const lines = text.trimEnd().split("\n").slice(1);
      // A process that is not ready itself has an outdated view of the others.
      const own = lines.find((line) => !CLUSTER_CHECK.test(line));
      return own === undefined ? lines : [`${url} is not ready (${own})`];
    }
    return text === "ready\n" ? [] : [`${url} responds with ${status}; check the address and the credentials`];
  };
  const checked = await get("/readyz?sync=cluster");
  if (checked.status !== 422) return failingIn(checked);
  // `vitrine attach` rejects the parameter, but its summary covers brokers and replicas.
  const [ready, summary] = await Promise.all([get("/readyz"), get("/v1/cluster")]);
  if (ready.status !== 200) return failingIn(ready);
  if (summary.status !== 200) return failingIn(summary);
  const { brokers, brokers_active, under_replicated, leaderless } = JSON.parse(summary.text) as ClusterReply;
  return [
    ...(brokers_active < brokers ? [`brokers: ${brokers_active} of ${brokers} active`] : []),
    ...(under_replicated > 0 ? [`replicas: ${counted(under_replicated, "partition")} under-replicated`] : []),
    ...(leaderless > 0 ? [`replicas: ${counted(leaderless, "partition")} offline`] : []),
  ];
}
