/** Creates the declared state through the HTTP API (SPEC.md). */
import type { QueueDetail } from "@vitrine/api";
import { counted, objectOf, ownValue } from "@vitrine/core";
import { type ClusterApi, hasStatus, pathSegment, topicPath } from "../api-client/cluster-api.ts";
import { initApi, retrying } from "./init-api.ts";
import { escapeText } from "../terminal-text.ts";
import type { NodeAccess } from "../secure/node-access.ts";
import type {
  DeclaredConnector,
  DeclaredQueue,
  DeclaredSchema,
  DeclaredState,
  DeclaredTopic,
  DeclaredUser,
  Reporter,
} from "./declared-state.ts";
import { LocatedError, located, startWithoutIt } from "./located-error.ts";
import { seedTopic } from "./seed-topic.ts";

export interface InitTarget {
  readonly url: string;
  readonly access: NodeAccess;
  /** null: the cluster is ephemeral. */
  readonly dataDir: string | null;
  readonly progress: Reporter;
  /** The topics were just emptied, so they are seeded although they exist. */
  readonly isCleared?: boolean;
}

const REGISTRY = "/services/schema_registry";
const CONNECT = "/services/connect";

/** Returns the reason if a step failed. */
export async function applyDeclared(state: DeclaredState, target: InitTarget): Promise<string | null> {
  const api = initApi(target.url, target.access);
  const progress: Reporter = {
    line: (text) => target.progress.line(`  ${escapeText(text)}`),
    warn: (message) => target.progress.warn(escapeText(message)),
  };
  const schemaIds = new Map<string, number>();
  const context = { api, dataDir: target.dataDir, schemaIds };
  try {
    // Topics come first, because seed records, SQL, queues and connectors depend on them (IN2).
    const created = new Set<DeclaredTopic>();
    for (const topic of state.topics)
      if (await located(topic.at, () => retrying(() => ensureTopic(api, topic, progress)))) created.add(topic);
    for (const schema of state.schemas)
      schemaIds.set(
        schema.subject,
        await located(schema.at, () => retrying(() => ensureSchema(api, schema, progress))),
      );
    for (const topic of state.topics.filter(({ records }) => records.length > 0)) {
      const count = await located(topic.at, () => seedTopic(context, topic, target.isCleared ?? created.has(topic)));
      if (count > 0) progress.line(`Wrote ${counted(count, "seed record")} to ${topic.name}`);
    }
    if (state.sql.length > 0) {
      const { SqlRun } = await import("./apply-sql.ts");
      await new SqlRun(api, state.sql, progress, target.dataDir === null).apply();
    }
    for (const queue of state.queues) await located(queue.at, () => retrying(() => ensureQueue(api, queue, progress)));
    for (const connector of state.connectors)
      await located(connector.at, () => retrying(() => ensureConnector(api, connector, progress), DURING_REBALANCE));
    // ACLs come before users, so that no user can sign in before a DENY applies.
    for (const { at, acl } of state.acls)
      await located(at, () => retrying(() => api.text("POST", "/acls", { json: { acls: [acl] } })));
    for (const user of state.users) await located(user.at, () => retrying(() => ensureUser(api, user, progress)));
    return null;
  } catch (error) {
    if (!(error instanceof LocatedError)) throw error;
    return `Cannot create the declared state: ${escapeText(error.message)}`;
  }
}

/** IN3. Applying the edit could delete records, and ignoring it would leave the file untrue. */
function rejectDifference({ at, wasApplied }: Pick<DeclaredTopic, "at" | "wasApplied">, difference: string): void {
  if (!wasApplied) throw new LocatedError(at, `${difference}. ${startWithoutIt("change or delete it")}`);
}

/** Connect responds with 409 while its workers rebalance. */
const DURING_REBALANCE = { alsoOn: 409 };

/** IN3. Returns whether the topic was created. */
async function ensureTopic(api: ClusterApi, topic: DeclaredTopic, progress: Reporter): Promise<boolean> {
  const { name, partitions, replication, config } = topic;
  const json = { partitions: partitions ?? -1, replication: replication ?? -1, config: objectOf(config) };
  try {
    // For an existing topic, PUT only compares. A GET would first wait for a missing one to appear.
    await api.text("PUT", topicPath(name), { json });
  } catch (error) {
    if (!hasStatus(error, 409) || error.problem.kafka_error !== "TOPIC_ALREADY_EXISTS") throw error;
    rejectDifference(topic, error.problem.detail.replace(/\.$/, ""));
    return false;
  }
  const isCreated = api.status === 201;
  if (isCreated) progress.line(`Created topic ${name}`);
  return isCreated;
}

/** Returns the schema's ID. The registry ignores a schema that the subject already has. */
async function ensureSchema(api: ClusterApi, declared: DeclaredSchema, progress: Reporter): Promise<number> {
  const { subject, type: schemaType, schema, references, compatibility } = declared;
  const name = pathSegment(subject, "subject");
  if (compatibility !== null) {
    const current = (await api.find<{ compatibilityLevel?: string }>(`${REGISTRY}/config/${name}`))?.compatibilityLevel;
    if (current === undefined) await api.text("PUT", `${REGISTRY}/config/${name}`, { json: { compatibility } });
    else if (current !== compatibility)
      rejectDifference(declared, `the compatibility of ${subject} is ${current}, not ${compatibility}`);
  }
  const versions = `${REGISTRY}/subjects/${name}/versions`;
  const countVersions = async () => (await api.find<number[]>(versions))?.length ?? 0;
  const before = await countVersions();
  const { id } = await api.json<{ id: number }>("POST", versions, { json: { schemaType, schema, references } });
  if ((await countVersions()) > before) progress.line(`Registered schema ${id} for ${subject}`);
  return id;
}

/** IN3. PUT would undo what an operator has changed since, such as a pause. */
async function ensureQueue(api: ClusterApi, queue: DeclaredQueue, progress: Reporter): Promise<void> {
  const { name, topic, settings } = queue;
  const path = `/queues/${pathSegment(name, "queue")}`;
  const current = await api.find<QueueDetail>(path);
  if (current === null || current.topics.length === 0) {
    await api.text("PUT", path, { json: { topic, ...settings } });
    return progress.line(`Created queue ${name}`);
  }
  const differing = Object.entries(settings).flatMap(([key, value]) =>
    ownValue(current.settings, key) === value ? [] : key,
  );
  if (!current.topics.includes(topic)) differing.unshift("topic");
  if (differing.length > 0) rejectDifference(queue, `queue ${name} exists and differs in ${differing.join(", ")}`);
}

/** Leaves a user that has a password as it is, so that a restart does not undo later changes (IN9). */
async function ensureUser(api: ClusterApi, { name, password, role }: DeclaredUser, progress: Reporter): Promise<void> {
  const path = `/users/${pathSegment(name, "user")}`;
  // A name that only has ACLs is listed too.
  if ((await api.find<{ mechanisms: string[] }>(path))?.mechanisms.length) return;
  await api.text("PUT", path, { json: { password, ...(role !== null && { role }) } });
  progress.line(`Created user ${name}`);
}

const connectorPath = (name: string) => `${CONNECT}/connectors/${pathSegment(name, "connector")}`;

async function ensureConnector(api: ClusterApi, connector: DeclaredConnector, progress: Reporter): Promise<void> {
  const { name, config } = connector;
  const current = await api.find<Record<string, string>>(`${connectorPath(name)}/config`);
  if (current === null) {
    const json = { name, config: objectOf(config) };
    await api.json("POST", `${CONNECT}/connectors`, { json });
    progress.line(`Created connector ${name}`);
    return;
  }
  const declared = objectOf<string>([["name", name], ...config]);
  // Values are left out, because they may be passwords. A secured worker masks those, so they cannot be compared.
  const differing = Object.keys({ ...current, ...declared }).filter(
    (key) => ownValue(current, key) !== ownValue(declared, key) && !ownValue(current, key)?.includes("[hidden]"),
  );
  if (differing.length > 0)
    rejectDifference(connector, `connector ${name} exists and differs in ${differing.join(", ")}`);
}
