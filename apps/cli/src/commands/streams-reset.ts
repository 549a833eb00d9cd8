/** `vitrine streams reset`. It uses the Kafka protocol, so that it also works without a Vitrine server. */
import { readFileSync } from "node:fs";
import type { BrokerSummary } from "@vitrine/api";
import { errorMessageOf } from "@vitrine/core";
import {
  type ClientProperties,
  type KafkaEngine,
  openKafkaEngine,
  parseServers,
} from "@vitrine/kafka-client/network-engine";
import { durationMs } from "@vitrine/http-api/parse-date";
import { KafkaError } from "@vitrine/kafka-client";
import { resetWithEngine } from "@vitrine/streams/reset";
import { readProperties } from "@vitrine/app-server/attached-specs";
import type { ClusterApi, ClusterLocation } from "@vitrine/app-server/cluster-api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { parseIsoTime } from "@vitrine/app-server/iso-time";
import { table } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print, runCommand, runAction, warn } from "./run-command.ts";

interface ResetCommandOptions extends CommonOptions {
  readonly to?: string;
  readonly inputTopic?: readonly string[];
  readonly internalTopic?: readonly string[];
  readonly keepTopic?: readonly string[];
  readonly force?: boolean;
  readonly dryRun?: boolean;
  readonly bootstrapServer?: string;
  readonly commandConfig?: string;
}

export function resetStreams(applicationId: string, options: ResetCommandOptions): Promise<void> {
  const { bootstrapServer } = options;
  if (bootstrapServer !== undefined) return runAction(() => reset(applicationId, bootstrapServer, null, options));
  return runCommand(options, async (api: ClusterApi) => {
    const servers = (await api.list<BrokerSummary>("/brokers")).map(({ kafka }) => kafka).join();
    await reset(applicationId, servers, api.location, options);
  });
}

async function reset(id: string, servers: string, location: ClusterLocation | null, options: ResetCommandOptions) {
  const { inputTopic, internalTopic = [], keepTopic = [], force = false, dryRun = false } = options;
  const to = positionOf(options.to ?? "earliest");
  const engine = await connect(servers, location, options.commandConfig);
  const topics = {
    internalTopics: internalTopic,
    keepTopics: keepTopic,
    ...(inputTopic && { inputTopics: inputTopic }),
  };
  const result = await resetWithEngine(engine, id, { to, force, dryRun, ...topics })
    .catch((error: unknown) => Promise.reject(commandErrorOf(error)))
    .finally(() => engine.close());
  const { offsets, removedMembers, deletedTopics, keptTopics } = result;
  const sections = [
    [["REMOVED-MEMBER"], ...removedMembers.map((member) => [member])],
    [
      ["TOPIC", "PARTITION", "OLD-OFFSET", "NEW-OFFSET"],
      ...offsets.map((row) => [row.topic, row.partition, row.before, row.after]),
    ],
    [["DELETED-TOPIC"], ...deletedTopics.map((topic) => [topic])],
    [["KEPT-TOPIC"], ...keptTopics.map((topic) => [topic])],
  ];
  const text = sections
    .filter((rows) => rows.length > 1)
    .map(table)
    .join("\n\n");
  const json = {
    application_id: id,
    dry_run: dryRun,
    removed_members: removedMembers,
    offsets,
    deleted_topics: deletedTopics,
    kept_topics: keptTopics,
  };
  await print(options, json, text || `Application ${id} has no offsets or internal topics to reset.`);
  if (dryRun && !options.json) warn("Dry run: nothing was changed.");
}

function positionOf(to: string): "earliest" | "latest" | number {
  if (to === "earliest" || to === "latest") return to;
  const agoMs = /^\d+(?:ms|s|m|h|d)$/.test(to) ? durationMs(to) : null;
  const timeMs = agoMs === null ? parseIsoTime(to) : Math.max(0, Date.now() - agoMs);
  if (timeMs !== null) return timeMs;
  throw new CommandError(`--to must be earliest, latest, an ISO 8601 time or a duration such as 15m, not ${to}.`);
}

async function connect(
  servers: string,
  location: ClusterLocation | null,
  file: string | undefined,
): Promise<KafkaEngine> {
  const bootstrap = parseServers(servers);
  if (bootstrap === null) throw new CommandError(`Expected brokers as host:9092,host:9093, not ${servers}.`);
  const properties = readProperties(file);
  if (!properties.ok) throw new CommandError(properties.message);
  const security = file === undefined && location?.url.startsWith("https:") ? loginOf(location) : properties.value;
  return openKafkaEngine({ bootstrap, ...security }).catch((error: unknown) => {
    throw new CommandError(`Cannot connect to ${servers}: ${errorMessageOf(error)}.`, EXIT.unreachable);
  });
}

/** The brokers of a secured Vitrine cluster have the same users and CA as its HTTP API. */
function loginOf({ login, caFile }: ClusterLocation): ClientProperties {
  if (typeof login?.password !== "string")
    throw new CommandError(
      "This command connects to the brokers; pass --user with VITRINE_PASSWORD, or --command-config.",
    );
  return {
    auth: { mechanism: "SCRAM-SHA-512", user: login.username, secret: login.password },
    tls: caFile === undefined ? {} : { ca: readFileSync(caFile, "utf8") },
  };
}

function commandErrorOf(error: unknown): CommandError {
  const name = error instanceof KafkaError ? error.failure.error : null;
  const isMissing = name === "GROUP_ID_NOT_FOUND" || name === "UNKNOWN_TOPIC_OR_PARTITION";
  const message = errorMessageOf(error).replace(/^./, (first) => first.toUpperCase());
  return new CommandError(
    `${message}.`,
    isMissing ? EXIT.notFound : name === "BROKER_NOT_AVAILABLE" ? EXIT.unreachable : EXIT.failed,
  );
}
