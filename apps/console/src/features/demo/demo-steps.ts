/** Creates and removes the demo pipeline. Every step can be repeated, so both actions can resume after a failure. */
import type { GroupLagReply, QueueDetail, TopicDetail } from "@vitrine/api";
import { RetryPeriod } from "@vitrine/core/running-time";
import { type HttpClient, ProblemError } from "@vitrine/live-client";
import { liveHttp } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import type { SqlCatalog } from "../sql/catalog.ts";
import { runStatement } from "../sql/sql-http.ts";
import { type DemoNames, isDemoTopic } from "./demo-names.ts";
import { type DemoAction, demoStore, setConsuming } from "./demo-store.ts";

/** Bounds the disk use of a forgotten demo. */
export const ORDERS_MAX = 100_000;
export const ORDERS_PER_SECOND = 10;
/** Long enough for the member of a closed tab to expire. */
const RETRY_FOR_MS = 30_000;
const RETRY_BACKOFF_MS = 500;

interface Step {
  readonly label: string;
  run(names: DemoNames, http: HttpClient): Promise<unknown>;
}

export function stepsOf(action: DemoAction, names: DemoNames): readonly Step[] {
  const { connector, sourceTopic, resultStream, resultTopic, group, queue } = names;
  return action === "start"
    ? [
        { label: `Create topics ${sourceTopic} and ${resultTopic}`, run: createTopics },
        { label: `Start a SQL query that copies large orders to ${resultStream}`, run: createStreams },
        { label: `Create queue ${queue}`, run: createQueue },
        { label: `Start connector ${connector}, which generates orders`, run: createConnector },
        { label: `Start a queue worker and a member of group ${group}`, run: async () => setConsuming(true) },
      ]
    : [
        // First, because a user's query on these streams prevents the removal.
        { label: "Drop the SQL query and its two streams", run: dropStreams },
        { label: `Delete connector ${connector} and its offsets`, run: deleteConnector },
        { label: `Delete queue ${queue}`, run: deleteQueue },
        // Other tabs leave the group when this topic disappears.
        { label: `Delete topic ${resultTopic}`, run: (_, http) => deleteTopic(resultTopic, names, http) },
        { label: `Delete group ${group}`, run: deleteGroup },
        { label: `Delete topic ${sourceTopic}`, run: (_, http) => deleteTopic(sourceTopic, names, http) },
      ];
}

/** Reports its progress and any error in `demoStore`, and returns whether it succeeded. */
export async function runDemo(action: DemoAction, names: DemoNames, http: HttpClient): Promise<boolean> {
  try {
    for (const [index, step] of stepsOf(action, names).entries()) {
      demoStore.setState({ progress: { action, step: index }, error: null });
      await retrying([503], () => step.run(names, http));
    }
    demoStore.setState({ progress: null });
    return true;
  } catch (error) {
    demoStore.setState({ error: explain(error).text, isOpen: true });
    return false;
  }
}

async function createTopics(names: DemoNames, http: HttpClient): Promise<void> {
  const { sourceTopic, resultTopic, group, queue, topicMark } = names;
  if ((await find(`/topics/${sourceTopic}`)) === null)
    for (const [type, name] of [
      ["topic", resultTopic],
      ["group", group],
      ["queue", queue],
    ] as const)
      if ((await find(`/${type}s/${name}`)) !== null) throw nameTaken(type, name);
  for (const topic of [sourceTopic, resultTopic]) {
    const found = await find<TopicDetail>(`/topics/${topic}`);
    if (found === null) await http.createTopic(topic, { partitions: 3, config: topicMark });
    else if (!isDemoTopic(found, names)) throw nameTaken("topic", topic);
  }
}

async function deleteTopic(topic: string, names: DemoNames, http: HttpClient): Promise<void> {
  const found = await find<TopicDetail>(`/topics/${topic}`);
  if (found !== null && isDemoTopic(found, names)) await remove(http, `/topics/${topic}`);
}

/** The existing streams with the demo's names, in the order in which they can be dropped. */
async function findStreams({ sourceStream, sourceTopic, resultStream, resultTopic }: DemoNames) {
  const sources = (await find<SqlCatalog>("/sql/catalog"))?.sources ?? [];
  return [
    [resultStream, resultTopic],
    [sourceStream, sourceTopic],
  ].flatMap(([stream, ownTopic]) =>
    sources.filter(({ name }) => name === stream).map(({ name, topic }) => ({ name, isOwn: topic === ownTopic })),
  );
}

async function createStreams(names: DemoNames, http: HttpClient): Promise<void> {
  const streams = await findStreams(names);
  for (const { name, isOwn } of streams) if (!isOwn) throw nameTaken("stream", name);
  const { sourceStream, sourceTopic, resultStream, resultTopic } = names;
  const query = (await find<SqlCatalog>("/sql/catalog"))?.queries.find(({ sink }) => sink === resultStream);
  if (query?.state === "ERROR") throw new Error(`The query ${query.id} has failed: ${query.error}`);
  if (query?.state === "PAUSED") await runStatement(http, `RESUME ${query.id};`);
  if (query !== undefined) return;
  // The stream outlasts a terminated query, so IF NOT EXISTS would start none. Its successor must not repeat orders.
  const start = streams.some(({ name }) => name === resultStream) ? "SET 'auto.offset.reset' = 'latest';\n" : "";
  await runStatement(
    http,
    `${start}CREATE STREAM IF NOT EXISTS ${sourceStream} (orderid INT, itemid STRING, orderunits DOUBLE)
  WITH (KAFKA_TOPIC = '${sourceTopic}', VALUE_FORMAT = 'JSON');
CREATE OR REPLACE STREAM ${resultStream} WITH (KAFKA_TOPIC = '${resultTopic}') AS
  SELECT * FROM ${sourceStream} WHERE orderunits >= 5;`,
  );
}

async function dropStreams(names: DemoNames, http: HttpClient): Promise<void> {
  for (const { name, isOwn } of await findStreams(names))
    if (isOwn) await runStatement(http, `DROP STREAM IF EXISTS ${name};`);
}

async function createQueue({ queue, resultTopic }: DemoNames, http: HttpClient): Promise<void> {
  const found = await find<QueueDetail>(`/queues/${queue}`);
  if (found?.topics.some((topic) => topic !== resultTopic)) throw nameTaken("queue", queue);
  await http.text("PUT", `/queues/${queue}`, { json: { topic: resultTopic, dead_letter_topic: null } });
}

async function deleteQueue({ queue, resultTopic }: DemoNames, http: HttpClient): Promise<void> {
  setConsuming(false);
  const found = await find<QueueDetail>(`/queues/${queue}`);
  if (found?.topics.every((topic) => topic === resultTopic))
    await retrying([409], () => remove(http, `/queues/${queue}`));
}

async function findConnector({ connector, sourceTopic }: DemoNames) {
  const path = `/services/connect/connectors/${connector}`;
  const config = await find<{ readonly "kafka.topic"?: string }>(`${path}/config`);
  return { path, exists: config !== null, isOwn: config?.["kafka.topic"] === sourceTopic };
}

async function createConnector(names: DemoNames, http: HttpClient): Promise<void> {
  const { path, exists, isOwn } = await findConnector(names);
  if (exists && !isOwn) throw nameTaken("connector", names.connector);
  const json = {
    "connector.class": "Datagen",
    "kafka.topic": names.sourceTopic,
    quickstart: "orders",
    "max.interval": String(2_000 / ORDERS_PER_SECOND),
    iterations: String(ORDERS_MAX),
    "key.converter": "org.apache.kafka.connect.storage.StringConverter",
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter.schemas.enable": "false",
  };
  await retrying([409], () =>
    exists ? http.text("PUT", `${path}/resume`) : http.text("PUT", `${path}/config`, { json }),
  );
  // Resuming does not start a failed task.
  if (exists) await retrying([409], () => http.text("POST", `${path}/restart?includeTasks=true&onlyFailed=true`));
}

/** Offsets outlast their connector, and would count towards the next demo's limit. */
async function deleteConnector(names: DemoNames, http: HttpClient): Promise<void> {
  const { path, isOwn } = await findConnector(names);
  if (!isOwn) return;
  // Connect rejects these requests during a rebalance, and until the tasks have stopped.
  await retrying([400, 409], async () => {
    await http.text("PUT", `${path}/stop`);
    await remove(http, `${path}/offsets`);
    await remove(http, path);
  });
}

async function deleteGroup({ group, resultTopic }: DemoNames, http: HttpClient): Promise<void> {
  const lag = await find<GroupLagReply>(`/groups/${group}/lag`);
  if (lag?.partitions.every(({ topic }) => topic === resultTopic))
    await retrying([409], () => remove(http, `/groups/${group}`));
}

function nameTaken(type: string, name: string): Error {
  return new Error(`The ${type} ${name} already exists and is not part of the demo. Delete it to run the demo.`);
}

function find<Reply>(path: string): Promise<Reply | null> {
  return liveHttp.json<Reply>("GET", path).catch(nullIfAbsent);
}

function remove(http: HttpClient, path: string): Promise<unknown> {
  return http.text("DELETE", path).catch(nullIfAbsent);
}

/** 501: this cluster does not have the service. */
function nullIfAbsent(error: unknown): null {
  if (hasStatus(error, [404, 501])) return null;
  throw error;
}

function hasStatus(error: unknown, statuses: readonly number[]): boolean {
  return error instanceof ProblemError && statuses.includes(error.problem.status);
}

async function retrying(statuses: readonly number[], request: () => Promise<unknown>): Promise<unknown> {
  const period = new RetryPeriod(RETRY_FOR_MS);
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (!hasStatus(error, statuses) || !period.allowsRetry()) throw error;
      await new Promise((resume) => setTimeout(resume, RETRY_BACKOFF_MS));
    }
  }
}
