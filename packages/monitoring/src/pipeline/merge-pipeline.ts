/** Builds a snapshot from what was polled (PL4, PL5, PL7). It does no I/O. */
import type {
  ObservedApplication,
  ObservedQueue,
  ObservedService,
  PipelineList,
  PipelineSnapshot,
  ServiceReport,
} from "@vitrine/api";
import type { ListedGroup } from "@vitrine/kafka-client";
import type { ConnectStatuses } from "@vitrine/api/connect-statuses";
import { remoteQuery, reportedQuery, SQL_PREFIX } from "./observed-topologies.ts";
import type { Polled } from "./polled-items.ts";

export interface PipelineParts {
  readonly services: Polled<readonly ServiceReport[]>;
  readonly groups: Polled<{ readonly groups: readonly ListedGroup[]; readonly unavailable: readonly number[] }>;
  readonly statuses: Polled<ConnectStatuses>;
  readonly applications: Polled<ObservedApplication>;
  readonly queues: Polled<ObservedQueue>;
  /** The application id prefix of each SQL service that has a command topic, longest first. */
  readonly sqlPrefixes: readonly string[];
}

const UNREACHABLE = { state: "unreachable", reason: "the supervisor process does not respond" } as const;

/** Whether the service's own process does its work, or is about to. */
export function runsHere(report: ServiceReport | undefined): boolean {
  return report !== undefined && (report.mayResume === true || !["idle", "unavailable"].includes(report.state));
}

export function mergePipeline(parts: PipelineParts, atMs: number): PipelineSnapshot {
  const reports = parts.services.items.flatMap(({ value, isStale }) =>
    isStale ? value.map((report) => ({ ...report, ...UNREACHABLE })) : value,
  );
  const services = new Map(reports.map(({ name, title, state, reason }) => [name, { name, title, state, reason }]));
  const own = reports.find(({ name }) => name === "connect");
  const connect = runsHere(own) ? own : remoteConnect(parts);
  if (connect !== undefined) {
    const { name, title, state, reason } = connect;
    services.set(name, { name, title, state, reason });
  }
  const applications = itemsOf(parts.applications);
  return {
    atMs,
    services: [...services.values()],
    connectors: (connect?.connectors ?? []).map((connector) => staleUnlessRunning(connector, connect)),
    queries: queriesOf(
      reports.find(({ name }) => name === "ksql"),
      applications,
      parts.sqlPrefixes,
    ),
    applications: applications.filter(({ group }) => !group.startsWith(SQL_PREFIX)),
    queues: itemsOf(parts.queues),
    gaps: gapsOf(parts),
  };
}

function itemsOf<Value extends object>({ items }: Polled<Value>): Value[] {
  return items.map(({ value, isStale }) => ({ ...value, isStale }));
}

function staleUnlessRunning<Item extends object>(item: Item, service: ObservedService | undefined): Item {
  return service?.state === "running" ? item : { ...item, isStale: true };
}

function remoteConnect(parts: PipelineParts): ServiceReport | undefined {
  const [statuses] = parts.statuses.items;
  if (statuses === undefined) return undefined;
  const groups = parts.groups.items[0]?.value.groups ?? [];
  const connectors = statuses.value.connectors(new Set(groups.map(({ group }) => group)));
  if (connectors.length === 0) return undefined;
  const service = { name: "connect", title: "Kafka Connect", connectors } as const;
  if (statuses.isStale) return { ...service, state: "unreachable", reason: "its status topic cannot be read" };
  const workers = groups.filter(({ group, protocolType }) => group === "vitrine-connect" || protocolType === "connect");
  return workers.length > 0 && workers.every(({ state }) => state === "Empty")
    ? { ...service, state: "stopped", reason: "its worker group has no members" }
    : { ...service, state: "running", reason: null };
}

function queriesOf(
  service: ServiceReport | undefined,
  applications: readonly ObservedApplication[],
  prefixes: readonly string[],
) {
  const sql = service?.sql;
  // Until the catalog has loaded, the status topics describe the service's previous run.
  if (sql === undefined && runsHere(service)) return [];
  const byGroup = new Map(applications.map((application) => [application.group, application]));
  const own = (sql?.queries ?? []).map((query) => reportedQuery(query, byGroup.get(query.group)));
  const remote = applications.flatMap((application) => {
    const prefix = prefixes.find((one) => application.group.startsWith(one));
    return prefix === undefined || prefix === sql?.groupPrefix ? [] : remoteQuery(application, prefix);
  });
  return [...own.map((query) => staleUnlessRunning(query, service)), ...remote];
}

function gapsOf({ services, groups, statuses, applications, queues }: PipelineParts): PipelineSnapshot["gaps"] {
  const isUnlisted =
    groups.missing > 0 || groups.items.some(({ value, isStale }) => isStale || value.unavailable.length > 0);
  const isTruncated = statuses.items.some(({ value }) => value.isTruncated);
  const hasUnknownWorkers =
    statuses.items.length + statuses.missing === 0 &&
    !runsHere(services.items[0]?.value.find(({ name }) => name === "connect")) &&
    groups.items.some(({ value }) =>
      value.groups.some((one) => one.protocolType === "connect" && one.state === "Stable"),
    );
  const unread = "cannot be read, or exceeded the monitoring limit";
  const all: [PipelineList, boolean, string][] = [
    ["connectors", services.missing > 0, UNREACHABLE.reason],
    ["queries", services.missing > 0, UNREACHABLE.reason],
    ["connectors", statuses.missing > 0 || isTruncated, `the status topic of Kafka Connect ${unread}`],
    [
      "connectors",
      hasUnknownWorkers,
      "Connect workers are running, but their status topic was not found or cannot be read",
    ],
    ["applications", applications.missing > 0, `${applications.missing} of the status topics ${unread}`],
    ["queues", isUnlisted, "not every broker has listed its groups"],
    ["queues", !isUnlisted && queues.missing > 0, `${queues.missing} of the queues ${unread}`],
  ];
  return all.flatMap(([list, isGap, reason]) => (isGap ? { list, reason } : []));
}
