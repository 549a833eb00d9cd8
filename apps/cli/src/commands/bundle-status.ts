/** `vitrine status` for a bundle, which queries every host. */
import type { ClusterReply } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import { type BundleDirectory, type BundleHost, openBundleDirectory } from "@vitrine/app-server/bundle-directory";
import { expiryLines, readExpiry } from "@vitrine/app-server/certificate-expiry";
import type { LockFile } from "@vitrine/app-server/cluster-lock";
import { commandFor } from "@vitrine/app-server/command-name";
import { failCommand } from "@vitrine/app-server/outcome";
import { withoutSecrets } from "@vitrine/app-server/ready-file";
import { readLastFailure } from "@vitrine/app-server/last-failure";
import { readServedCertificates, servedLine } from "@vitrine/app-server/served-certificates";
import { escapeText, table } from "@vitrine/app-server/terminal-text";
import { faultLines, readFaults } from "./status-faults.ts";
import { type Health, healthLines, unknownHealth, fetchReleases, statusOfReleases } from "./status-problems.ts";

const TIMEOUT_MS = 5_000;

/** Exits with 0 if a ready broker has a quorum. In a host's directory, it must be that host's broker. */
export async function bundleStatus(dataDir: string, lock: LockFile | null, isJson: boolean): Promise<void> {
  let source: BundleDirectory;
  try {
    source = await openBundleDirectory(dataDir);
  } catch (error) {
    return failCommand(`Cannot read the bundle in ${dataDir}: ${errorMessageOf(error)}`);
  }
  const [probes, served] = await Promise.all([
    Promise.all(source.hosts.map((host) => probe(source, host))),
    Promise.all(source.hosts.map(({ name }) => readServedCertificates(source.bundle, name, Date.now()))),
  ]);
  // A host without a quorum has an outdated view.
  const serving = probes.filter(({ brokerError }) => brokerError === null);
  const isOwnReady =
    source.own === undefined || (lock?.ready !== null && serving.some(({ host }) => host === source.own));
  process.exitCode = serving.length > 0 && isOwnReady ? 0 : 1;
  const state = serving.length > 0 ? "running" : "unavailable";
  const health =
    (serving.length > 0 ? serving : probes).find((one) => one.health !== null)?.health ??
    unknownHealth("no gateway responded");
  const cluster = serving[0]?.cluster;
  const partitions = cluster && {
    total: cluster.partitions,
    under_replicated: cluster.under_replicated,
    leaderless: cluster.leaderless,
  };
  const found = readExpiry(source.path, Date.now());
  // Only `vitrine bundle` renews them.
  const expiry = { ...found, certificates: found.certificates.map((one) => ({ ...one, auto_renewed: false })) };
  const hosts = probes.map(({ host, brokerError, gatewayError }, at) => ({
    id: host.id,
    host: host.name,
    controller: host.id === cluster?.controller,
    broker: { address: host.kafka, ready: brokerError === null, error: brokerError },
    gateway: { address: host.gatewayUrl, ready: gatewayError === null, error: gatewayError },
    ...served[at]!,
  }));
  const faults = await readFaults(
    source.send,
    serving.map(({ host }) => host.brokerUrl),
    probes.filter(({ gatewayError }) => gatewayError === null).map(({ host }) => host.gatewayUrl),
  );
  const releases = await fetchReleases(
    source.send,
    serving.map(({ host }) => host.brokerUrl),
  );
  const lastFailure = isOwnReady ? null : readLastFailure(source.path);
  const report = {
    state,
    dataDir,
    ...(lock?.ready && withoutSecrets(lock.ready)),
    ...(lastFailure && { last_failure: lastFailure }),
    hosts,
    partitions,
    ...expiry,
    health,
    faults,
    releases,
  };
  if (isJson) return void process.stdout.write(`${JSON.stringify(report)}\n`);

  const rows = hosts.flatMap(({ id, controller, broker, gateway }) => [
    [`  Broker ${id}`, broker.address, broker.error ?? (controller ? "ready, active controller" : "ready")],
    [`  Gateway ${id}`, gateway.address, gateway.error ?? "ready"],
  ]);
  // The problem list reports a failure only once it has lasted.
  const isDegraded =
    serving.length < hosts.length ||
    hosts.some(({ gateway }) => !gateway.ready) ||
    (partitions?.under_replicated ?? 0) > 0;
  // The URL makes the commands work in the directory of a stopped host too.
  const url = (probes.find(({ gatewayError }) => gatewayError === null) ?? probes[0])?.host.gatewayUrl;
  const commandLine = (command: string) => commandFor(`${command} --url ${url}`, dataDir);
  const ownState = source.hosts.includes(source.own!) ? "is not ready" : "was removed from the cluster";
  const lines = [
    `The cluster of ${dataDir} is ${state}: ${serving.length} of ${hosts.length} brokers are ready.`,
    ...(isOwnReady ? [] : [`This host, ${source.own?.name}, ${ownState}.`]),
    ...(lastFailure ? [escapeText(`It failed at ${lastFailure.at}: ${lastFailure.message}`)] : []),
    table(rows),
    ...(partitions
      ? [
          `  Partitions ${partitions.total}: ${partitions.under_replicated} under-replicated, ${partitions.leaderless} offline`,
        ]
      : []),
    ...statusOfReleases(releases),
    ...[...expiryLines(expiry), ...hosts.map((one) => servedLine(one.host, one))].map(
      (line) => `  Expires    ${escapeText(line)}`,
    ),
    ...faultLines(faults, (gateway) => commandFor(`faults clear --url ${gateway}`, dataDir)),
    ...healthLines(health, commandLine, isDegraded ? "No other problems." : undefined),
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
}

async function probe({ send }: BundleDirectory, host: BundleHost) {
  const read = async (url: string) => (await send(url, { signal: AbortSignal.timeout(TIMEOUT_MS) })).text();
  const errorOf = (url: string) => read(`${url}/readyz`).then(() => null, errorMessageOf);
  const [notReady, gatewayError, cluster, health] = await Promise.all([
    errorOf(host.brokerUrl),
    errorOf(host.gatewayUrl),
    read(`${host.brokerUrl}/v1/cluster`)
      .then((text) => JSON.parse(text) as ClusterReply)
      .catch(errorMessageOf),
    read(`${host.gatewayUrl}/v1/cluster/problems`)
      .then((text) => JSON.parse(text) as Health)
      .catch(() => null),
  ]);
  if (typeof cluster === "string") return { host, brokerError: notReady ?? cluster, gatewayError, health };
  return { host, brokerError: cluster.quorum ? notReady : "no controller quorum", gatewayError, health, cluster };
}
