/** Resets an application, so that it processes its input again with empty state (SG40 to SG42). */
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  Admin,
  type Committed,
  fail,
  failureOf,
  findTopic,
  openRecordTail,
  startPositions,
} from "@vitrine/kafka-client";
import { StreamsError } from "../api/errors.ts";
import { checkedName } from "../core/topology-graph.ts";
import { readIdentity } from "../deployment/identity-topic.ts";
import { internalTopicsOf } from "../deployment/start-rules.ts";
import type { StreamsMetrics } from "../status/report.ts";
import type { ResetOptions, ResetResult } from "./options.ts";
import { internalNameOf, ownershipOf } from "./topic-ownership.ts";

const STATUS_SUFFIX = "-streams-status";
const REPORTS_READ = 20;
const TIMEOUT_MS = 10_000;

/** Checks everything before it changes anything. After a failure it can be repeated. */
export async function resetWithEngine(
  engine: Engine,
  applicationId: string,
  options: ResetOptions,
): Promise<ResetResult> {
  const { to = "earliest", force = false, dryRun = false } = options;
  checkedName("the application id", applicationId);
  if (to !== "earliest" && to !== "latest" && !(Number.isSafeInteger(to) && to >= 0))
    throw new StreamsError(`the reset position must be "earliest", "latest" or milliseconds since 1970; got ${to}`);
  const admin = new Admin(engine);
  const group = await admin.findGroup(applicationId);
  const members = group?.members ?? [];
  if (members.length > 0 && !force)
    throw new StreamsError(
      `application ${applicationId} has active members (${members.length}); stop all instances first. ` +
        "A killed instance is a member until its session expires; the force option removes it",
    );
  const committed = await admin.fetchOffsets(applicationId);
  const { deletedTopics, keptTopics } = await classifyTopics(admin, applicationId, committed, options);
  const read = new Set(committed.map(({ topic }) => topic));
  const isInput = (topic: string) => engine.topic(topic) !== undefined && !deletedTopics.includes(topic);
  const inputs = options.inputTopics ?? [...read].filter(isInput);
  if (group === null && inputs.length + deletedTopics.length === 0)
    fail(failureOf("GROUP_ID_NOT_FOUND", `application ${applicationId} has no consumer group and no internal topics`));
  const offsets = (await Promise.all(inputs.map((topic) => newOffsets(engine, topic, to, committed)))).flat();

  if (!dryRun) {
    if (members.length > 0) await admin.removeGroupMembers(applicationId, members, "the application is being reset");
    // The empty metadata discards the stream time, which would make the replayed records late.
    const rows = offsets.map(({ topic, partition, after }) => ({
      topic,
      partition,
      offset: after,
      leaderEpoch: -1,
      metadata: "",
    }));
    if (rows.length > 0) await admin.alterOffsets(applicationId, rows);
    await Promise.all(deletedTopics.map((topic) => admin.deleteTopic(topic)));
  }
  return { removedMembers: members.map(({ memberId }) => memberId), offsets, deletedTopics, keptTopics };
}

async function classifyTopics(
  admin: Admin,
  applicationId: string,
  committed: readonly Committed[],
  { internalTopics = [], keepTopics = [], inputTopics = [] }: ResetOptions,
) {
  const { engine } = admin;
  await engine.loadTopics(null);
  const topics = Array.from(engine.topics(), ({ name }) => name).sort();
  const invalid = internalTopics.find((topic) => internalNameOf(topic, applicationId) === null);
  if (invalid !== undefined)
    throw new StreamsError(`topic ${invalid} is not named like an internal topic of application ${applicationId}`);
  // An application reads its repartition topics through its group, but never its changelogs.
  const read = Object.groupBy(
    committed.map(({ topic }) => topic),
    (topic) => (topic.endsWith("-changelog") ? "foreign" : "own"),
  );
  const { groups } = await admin.listGroups();
  // Without a readable identity or report, topics with ambiguous names must be named explicitly.
  const identity = await readIdentity(engine, applicationId, AbortSignal.timeout(TIMEOUT_MS)).catch(() => null);
  const stored = identity === null ? [] : internalTopicsOf(identity);
  const evidence = {
    own: new Set([...internalTopics, ...stored, ...(read.own ?? []), ...(await reportedTopics(engine, applicationId))]),
    foreign: new Set([...keepTopics, ...inputTopics, ...(read.foreign ?? [])]),
    applicationIds: [
      ...groups.map(({ group }) => group),
      ...topics.filter((topic) => topic.endsWith(STATUS_SUFFIX)).map((topic) => topic.slice(0, -STATUS_SUFFIX.length)),
    ],
  };
  const owners = Map.groupBy(topics, (topic) => ownershipOf(topic, applicationId, evidence));
  const ambiguous = owners.get("ambiguous");
  if (ambiguous !== undefined)
    throw new StreamsError(
      `these topics could belong to application ${applicationId} or to one with a longer id: ${ambiguous.join(", ")}; ` +
        "name each with --internal-topic (internalTopics) to delete it, or with --keep-topic (keepTopics)",
    );
  return { deletedTopics: owners.get("own") ?? [], keptTopics: owners.get("foreign") ?? [] };
}

/** The internal topics in the application's last status reports, if it has any. */
async function reportedTopics(engine: Engine, applicationId: string): Promise<string[]> {
  const topic = `${applicationId}${STATUS_SUFFIX}`;
  if (engine.topic(topic) === undefined) return [];
  const done = new AbortController();
  const topics: string[] = [];
  try {
    const closing = AbortSignal.any([done.signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const start = { from: "last", count: REPORTS_READ } as const;
    const tail = await openRecordTail({ engine, closing }, { topic, start, isolation: "uncommitted" });
    for (let event = await tail.next(); event?.type === "records"; event = await tail.next())
      for (const { value } of event.records) {
        const { subtopologies, repartitionTopics } = JSON.parse(new TextDecoder().decode(value!)) as StreamsMetrics;
        const stores = subtopologies.flatMap(({ nodes }) => nodes.flatMap((node) => node.stores));
        topics.push(...repartitionTopics, ...stores.map((store) => `${applicationId}-${store}-changelog`));
      }
  } catch {
    // Without readable reports, topics with ambiguous names must be named explicitly.
  } finally {
    done.abort();
  }
  return topics;
}

async function newOffsets(
  engine: Engine,
  name: string,
  to: NonNullable<ResetOptions["to"]>,
  committed: readonly Committed[],
): Promise<ResetResult["offsets"]> {
  const topic = await findTopic(engine, name);
  const positions = await startPositions(engine, {
    topic,
    partitions: topic.partitions.map(({ partition }) => partition),
    start: typeof to === "number" ? { from: "timestamp", timestampMs: to } : { from: to },
    isolation: "committed",
    deadline: performance.now() + TIMEOUT_MS,
  });
  const before = new Map(committed.filter((row) => row.topic === name).map((row) => [row.partition, row.offset]));
  return Array.from(positions, ([partition, { offset }]) => ({
    topic: name,
    partition,
    before: before.get(partition) ?? null,
    after: offset,
  }));
}
