/** The releases of a cluster's processes, as its nodes report them. */
import {
  distinctProcesses,
  GATES,
  gateObstacle,
  type NodeId,
  type ProcessRelease,
  type ReleaseReport,
  VERSION,
} from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  jsonTag,
  newApiVersionsRequest,
  newDescribeClusterRequest,
  QUEUE_TAG,
  RELEASES_TAG,
  tagJson,
} from "@vitrine/protocol/types";
import { KafkaError } from "../failure.ts";
import { anyBroker, brokerCall } from "../requests/admin-call.ts";

export interface Releases {
  /** The finalized level of `vitrine.version`. */
  readonly level: number;
  /** Whether any process runs another release than this one. */
  readonly mixed: boolean;
  readonly processes: ProcessRelease[];
}

const NODE_TIMEOUT_MS = 2_000;

const request = () => newDescribeClusterRequest({ unknownTags: [jsonTag(RELEASES_TAG, true)] });
const reportIn = (response: object) => tagJson(response, RELEASES_TAG) as ReleaseReport | null;

function reportOfAnyBroker(engine: Engine): Promise<ReleaseReport | null> {
  return brokerCall(engine, ApiKey.DescribeCluster, request(), anyBroker(engine)).then(reportIn, (error: unknown) => {
    if (error instanceof KafkaError && error.failure.error === "UNSUPPORTED_VERSION") return null;
    throw error;
  });
}

/** When the cluster was restored from a backup; null if it was not. Rejects if no broker responds. */
export async function readRestoreTimeMs(engine: Engine): Promise<number | null> {
  return (await reportOfAnyBroker(engine))?.restoredMs ?? null;
}

/** Null for Apache Kafka. Rejects if no broker responds. */
export async function readReleases(engine: Engine): Promise<Releases | null> {
  const reported = await readReports(engine);
  if (reported === null) return null;
  const { level, members, rejected } = reported;
  // A rejected node is also among the members, as one that does not respond.
  const others = members.filter(({ name, release }) => release !== null || !rejected.some((one) => one.name === name));
  const processes = distinctProcesses([...others, ...rejected]);
  return { level, mixed: processes.some(({ release }) => release !== null && release !== VERSION), processes };
}

async function readReports(
  engine: Engine,
): Promise<{ level: number; members: ProcessRelease[]; rejected: ProcessRelease[] } | null> {
  const first = await reportOfAnyBroker(engine);
  if (first === null && !engine.extensions.has("releases") && !(await isVitrine(engine))) return null;
  const query = async (node: NodeId) => {
    const options = { to: { node }, timeoutMs: NODE_TIMEOUT_MS };
    const result = engine.broker(node)?.fenced ? null : await engine.call(ApiKey.DescribeCluster, request(), options);
    return { node, report: result?.ok ? reportIn(result.body) : null };
  };
  const nodes = await Promise.all(engine.brokers().map(({ id }) => query(id)));
  // A client cannot reach dedicated controllers.
  const voters = engine.connections !== null ? [] : (nodes.find(({ report }) => report)?.report?.voters ?? []);
  nodes.push(...(await Promise.all(voters.filter((id) => engine.broker(id) === undefined).map(query))));
  const reports = [first, ...nodes.map(({ report }) => report)].filter((report) => report !== null);
  const members = [
    ...nodes.map(({ node, report }): ProcessRelease => ({
      role: engine.broker(node) ? "broker" : "controller",
      name: String(node),
      release: report?.release ?? null,
    })),
    ...reports.flatMap(({ connected }) => connected),
  ];
  const rejected = reports.flatMap((report) => report.rejected ?? []);
  return { level: Math.max(0, ...reports.map(({ level }) => level)), members, rejected };
}

export async function isVitrine(engine: Engine): Promise<boolean> {
  const probe = newApiVersionsRequest({ clientSoftwareName: "vitrine", clientSoftwareVersion: VERSION });
  probe.unknownTags = [jsonTag(QUEUE_TAG, true)];
  return tagJson(await brokerCall(engine, ApiKey.ApiVersions, probe, anyBroker(engine)), QUEUE_TAG) === true;
}

/** `gateObstacle` for the cluster's current state. Apache Kafka does not report its clients, so it has no gates. */
export async function upgradeObstacle(engine: Engine, gate: string): Promise<string | null> {
  const reported = GATES.has(gate) ? await readReports(engine) : null;
  return reported && gateObstacle(gate, reported.level, reported.members);
}
