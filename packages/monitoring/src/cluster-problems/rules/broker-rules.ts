/** Problems of nodes, the quorum, disks, certificates and replicas (PB6 to PB10, PB25, PB41, PB70, PB72, HF31). */
import { durationText, type ProblemResource } from "@vitrine/api";
import {
  describeDiskFault,
  describeHostFault,
  diskSpaceText,
  isFit,
  isTooOld,
  releaseLines,
  TOO_OLD_FIX,
  tooOldText,
  upperFirst,
} from "@vitrine/core";
import type { Outage } from "@vitrine/kafka-client/engine";
import type { Releases } from "@vitrine/kafka-client";
import { advice, command } from "./advice.ts";
import { broker, type BrokerFacts, hasExited, type NodeFacts, unfitKey } from "./broker-facts.ts";
import {
  amount,
  BRIEF_MS,
  CLUSTER,
  clusterViewers,
  everyViewer,
  type Finding,
  findingKey,
  NO_QUORUM,
  SUSTAINED_MS,
} from "./finding.ts";
import { replicaFindings } from "./replica-rules.ts";

/** Twice the free space at which a broker rejects writes. */
const DISK_LOW_BYTES = 1024 ** 3;
const DISK_LOW_SHARE = 0.05;
/** That share of a large disk is still plenty. */
const DISK_AMPLE_BYTES = 5 * 1024 ** 3;
/** Automatic renewal usually happens 30 days ahead or earlier. */
const CERTIFICATE_WARNING_MS = 14 * 86_400_000;
/** Outlasts a rolling upgrade. */
const MIXED_MS = 30 * 60_000;

const isChanging = ({ state }: NodeFacts) => state === "starting" || state === "stopping" || state === "fenced";
/** A lost quorum cannot cause these states. */
const isCutOff = (node: NodeFacts) => hasExited(node) || node.state === "frozen" || node.state === "isolated";
const typeOf = ({ roles }: NodeFacts) => (roles.includes("broker") ? "broker" : "controller");

export function unreachableCluster({ sinceMs, reason }: Outage): Finding {
  return {
    kind: "cluster-unreachable",
    resource: CLUSTER,
    severity: "unknown",
    sinceMs,
    title: "The cluster cannot be reached",
    evidence: [upperFirst(reason)],
    nextStep: "Check the brokers, the network and the credentials. The gateway reconnects automatically.",
    audience: everyViewer,
  };
}

export function* brokerFindings(facts: BrokerFacts, nowMs: number): Generator<Finding> {
  const missing = facts.nodes.filter((node) => node.roles.includes("controller") && isCutOff(node));
  if (!facts.hasQuorum)
    yield {
      kind: "no-quorum",
      resource: CLUSTER,
      severity: "critical",
      title: "No controller quorum",
      evidence: [
        ...missing.map((node) => `${upperFirst(typeOf(node))} ${node.id} is ${node.state}`),
        "A majority of the controllers is unreachable, so there are no elections or metadata changes",
      ],
      nextStep:
        "Start or reconnect the unavailable controllers. Only if a majority has lost its directories, stop all nodes " +
        "and run vitrine recover with the directory of a surviving controller.",
      audience: everyViewer,
      pendingMs: facts.isStarting ? SUSTAINED_MS : 0,
    };
  for (const id of new Set(facts.nodes.flatMap((node) => (hasExited(node) ? [] : (node.superseding_voters ?? [])))))
    yield {
      kind: "history-conflict",
      resource: broker(id),
      severity: "critical",
      title: `The cluster continues a history that node ${id} has replaced`,
      evidence: ["That node has served since a rebuild or restore. The records of only one history can be kept"],
      nextStep: "Stop all the other voters, then start them. They exit, and print how to keep either history.",
      audience: everyViewer,
    };
  for (const node of facts.nodes) yield* nodeFindings(node, facts.nodes, nowMs);
  yield* certificateFindings(CLUSTER, "the gateway", facts.gatewayCertificateExpiryMs, nowMs);
  if (facts.gatewayRejectedCertificate) yield rejectedCertificateFinding(CLUSTER, "the gateway");
  yield* replicaFindings(facts);
}

export function* releaseFindings(releases: Releases | null): Generator<Finding> {
  if (releases?.mixed !== true) return;
  const common = { kind: "mixed-releases", resource: CLUSTER, severity: "warning", audience: clusterViewers } as const;
  const tooOld = releases.processes.filter(({ release }) => isTooOld(release));
  if (tooOld.length > 0) {
    const title = "The cluster rejects processes whose release is too old";
    yield { ...common, title, evidence: [upperFirst(tooOldText(tooOld))], nextStep: TOO_OLD_FIX };
    return;
  }
  yield {
    ...common,
    title: "The cluster runs several releases",
    evidence: [...releaseLines(releases.processes), "New features may be off, and client errors may go unreported"],
    nextStep: "Upgrade the remaining processes, and remove the brokers that will not return.",
    pendingMs: MIXED_MS,
  };
}

function* nodeFindings(node: NodeFacts, all: readonly NodeFacts[], nowMs: number): Generator<Finding> {
  const type = typeOf(node);
  const resource = { type, name: String(node.id) } as const;
  const name = `${type} ${node.id}`;
  const unknown = { kind: "state-unknown", resource, severity: "unknown" } as const;
  if (node.state !== "online") {
    const [evidence, nextStep] = NODE_STATES[node.state];
    yield {
      kind: "node-unavailable",
      resource,
      severity: "warning",
      sinceMs: node.state_since,
      title: `${upperFirst(name)} is ${node.state}`,
      // A slow shutdown is part of being stopped.
      ...(node.state !== "stopped" && {
        continuedTitle: `${upperFirst(name)} is ${node.state}, and still unavailable`,
      }),
      evidence: [evidence],
      nextStep: (hasExited(node) ? installationRemedy(node.host, all) : undefined) ?? nextStep,
      audience: everyViewer,
      pendingMs: node.state === "fenced" ? BRIEF_MS : isChanging(node) ? SUSTAINED_MS : 0,
      causes: [findingKey("disk-fault", resource), ...(isCutOff(node) ? [] : [NO_QUORUM])],
    };
  } else if (node.isSilent)
    yield {
      ...unknown,
      title: `The state of ${name} is unknown`,
      evidence: ["The gateway receives no reports from it, so its disk, offsets and groups are not checked"],
      nextStep: "Check that the gateway can reach the broker's HTTP port.",
      audience: everyViewer,
      pendingMs: SUSTAINED_MS,
      causes: [unfitKey(node.id), NO_QUORUM],
    };
  if (node.isDrained && !node.roles.includes("controller")) {
    const [remove, keep] = [command(`brokers remove ${node.id}`), command(`brokers drain ${node.id} --cancel`)];
    yield {
      kind: "broker-drained",
      resource,
      severity: "warning",
      title: `Broker ${node.id} is drained, but still registered`,
      evidence: ["It has no replicas and gets no new ones. Its removal may have been interrupted"],
      nextStep: advice`Finish with ${remove}, or keep it with ${keep}.`,
      audience: clusterViewers,
      pendingMs: BRIEF_MS,
    };
  }
  if (hasExited(node)) return;
  yield* diskFindings(node);
  yield* fitnessFindings(node);
  if (node.stray_logs) yield strayLogsFinding(node.id, node.stray_logs);
  if (node.forgotten_producers) yield forgottenProducersFinding(node.id, node.forgotten_producers);
  if (node.refused_connections) yield refusalFinding(node, node.refused_connections);
  if (node.untracked_fetches)
    yield {
      ...unknown,
      part: "fetches",
      title: `Some consumers of ${name} are not checked before their first commit`,
      evidence: [`It dropped ${amount(node.untracked_fetches, "fetch position")}, because it tracks too many`],
      nextStep: "Close unused consumers, or spread the partitions over more brokers.",
      audience: clusterViewers,
    };
  yield* certificateFindings(resource, name, node.certificate_expiry, nowMs);
  if (node.certificate_rejected) yield rejectedCertificateFinding(resource, name);
}

/** A host whose installation is gone cannot start a process. Its other brokers report that. */
function installationRemedy(host: string, nodes: readonly NodeFacts[]): string | undefined {
  const running = nodes.filter((node) => node.host === host && node.state === "online");
  const fault = running.flatMap(({ fitness }) => fitness?.faults ?? []).find(({ reason }) => reason === "installation");
  return fault && describeHostFault(fault, host).remedy;
}

const NODE_STATES = {
  down: ["Its process was killed or has crashed", "Start it. If it crashed, check its log first."],
  stopped: ["Its process was stopped", "Start it."],
  frozen: ["Its process is suspended", "Resume it."],
  isolated: ["It is cut off from the other nodes", "Reconnect it."],
  fenced: [
    "It is not an active member of the cluster, so it leads no partitions",
    "Check its process, its network and its log: it may have stopped to protect data that the others lack. " +
      "Start it with an empty log directory only if its data is permanently lost.",
  ],
  starting: ["It has not joined the cluster yet", "Check its log if this continues."],
  stopping: ["Its shutdown has not finished", "Check its log if this continues."],
} as const;

function* diskFindings({ id, diskFault, disk_free: free, disk_used: used }: NodeFacts): Generator<Finding> {
  const resource = broker(id);
  const space = free === null ? [] : [{ text: `${diskSpaceText(free)} free`, audience: clusterViewers }];
  const freeSpace = "Enlarge the disk, shorten retention, or move partitions to other brokers.";
  if (diskFault !== undefined)
    yield {
      kind: "disk-fault",
      resource,
      severity: "critical",
      title: `The disk of broker ${id} is ${describeDiskFault(diskFault)}`,
      evidence: diskFault === "full" ? ["The broker rejects writes", ...space] : ["Disk operations hang or fail"],
      nextStep:
        diskFault === "full"
          ? freeSpace
          : "Check the device, and the broker's log for a file that another process has locked.",
      audience: everyViewer,
    };
  else if (
    free !== null &&
    free < DISK_AMPLE_BYTES &&
    free < Math.max(DISK_LOW_BYTES, DISK_LOW_SHARE * (free + (used ?? 0)))
  )
    yield {
      kind: "disk-low",
      resource,
      severity: "warning",
      title: `Broker ${id} is low on disk space`,
      evidence: space,
      nextStep: freeSpace,
      audience: clusterViewers,
    };
}

function refusalFinding({ id, host, open_files_max: openFilesMax }: NodeFacts, count: number): Finding {
  return {
    kind: "connections-refused",
    resource: broker(id),
    severity: "warning",
    title: `Broker ${id} on ${host} refuses connections for lack of file descriptors`,
    evidence: [
      `It has refused ${amount(count, "connection")}, to keep part of its open-file limit of ${openFilesMax} for storage`,
    ],
    nextStep:
      "Close idle connections; the console's Clients page lists those of Kafka clients. Or raise the limit (ulimit -n, " +
      "systemd's LimitNOFILE or Docker's --ulimit nofile), and restart Vitrine on that host. This clears a minute " +
      "after the last refusal.",
    audience: clusterViewers,
  };
}

/** A fenced broker's faults are those of its last heartbeat, so they are listed again only when it has returned. */
function* fitnessFindings({ id, state, fitness }: NodeFacts): Generator<Finding> {
  if (fitness === undefined || state !== "online") return;
  const texts = fitness.faults.map((fault) => describeHostFault(fault, fitness.peerAddress));
  const host = fitness.peerAddress.replace(/:\d+$/, "");
  const isUnfit = !isFit(fitness.faults);
  yield {
    kind: "host-unfit",
    resource: broker(id),
    ...(!isUnfit && { part: "unconfirmed" }),
    severity: "warning",
    title: isUnfit
      ? `Broker ${id} on ${host} is not fit to lead`
      : `The clock of broker ${id} on ${host} is unconfirmed`,
    evidence: [
      ...texts.map(({ cause }) => upperFirst(cause)),
      ...(isUnfit ? ["It leads only partitions that no fit replica can, and deletes or expires nothing by time"] : []),
    ],
    nextStep: texts.map(({ remedy }) => remedy).join(" "),
    audience: clusterViewers,
  };
}

function strayLogsFinding(id: number, count: number): Finding {
  return {
    kind: "stray-logs",
    resource: broker(id),
    severity: "warning",
    title: `Broker ${id} has partition logs that the metadata does not explain`,
    evidence: [
      `It retains ${amount(count, "log")} without serving the records. The metadata may be older than the data`,
    ],
    nextStep:
      "The broker's log names the topics. Restore the current metadata.db, or delete the logs by adding " +
      "their topic ids to the cluster setting vitrine.stray.logs.delete.",
    audience: clusterViewers,
  };
}

function forgottenProducersFinding(id: number, count: number): Finding {
  return {
    kind: "producers-forgotten",
    resource: broker(id),
    severity: "warning",
    title: `Retries may be written twice on broker ${id}`,
    evidence: [
      `It forgot ${amount(count, "producer id")} early. Each Idempotency-Key and idempotent producer has an id`,
      "A higher limit does not bring them back. This clears when it has forgotten none for producer.id.expiration.ms",
    ],
    nextStep:
      "Raise the cluster setting vitrine.producer.ids.max, or lower producer.id.expiration.ms. If the broker's log " +
      "reports damaged producer state, check its disk instead.",
    audience: clusterViewers,
  };
}

function rejectedCertificateFinding(resource: ProblemResource, owner: string): Finding {
  return {
    kind: "certificate-expiring",
    resource,
    part: "files",
    severity: "warning",
    title: `The new TLS certificate files of ${owner} were rejected`,
    evidence: ["It uses the previous certificates only until it restarts. Its log has the reason"],
    nextStep:
      "Replace the files before it restarts; they are reloaded within seconds. For a host of a bundle, run " +
      "`vitrine bundle --out BUNDLE`, and copy the host's security directory to it.",
    audience: clusterViewers,
  };
}

function* certificateFindings(
  resource: ProblemResource,
  owner: string,
  expiryMs: number | null,
  nowMs: number,
): Generator<Finding> {
  if (expiryMs === null || expiryMs - nowMs > CERTIFICATE_WARNING_MS) return;
  const hasExpired = expiryMs <= nowMs;
  const time = durationText(Math.abs(expiryMs - nowMs));
  yield {
    kind: "certificate-expiring",
    resource,
    severity: hasExpired ? "critical" : "warning",
    title: `A TLS certificate of ${owner} ${hasExpired ? "has expired" : "expires soon"}`,
    evidence: [hasExpired ? `It expired ${time} ago` : `It expires in ${time}`],
    nextStep:
      "Check the dates of the certificate and its CA, and renew it. Store files are reloaded without a restart.",
    audience: clusterViewers,
  };
}
