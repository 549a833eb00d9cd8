/** Explains why the brokers cannot write a queue's dead letters, before that stops its deliveries (US9). */
import type { QueueDetail, QueueSummary } from "@vitrine/api";
import { CLUSTER_RESOURCE, isBlocked, type Principal } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Permissions } from "@vitrine/security";
import type { ApiSecurity } from "../accounts/api-security.ts";

/** The parts of a request that decide what the error may name. */
interface Viewer {
  readonly engine: Engine;
  readonly context: { readonly security: ApiSecurity | undefined };
  readonly identity: { readonly permissions: Pick<Permissions, "allows"> };
}

/** The first permission that the owner lacks, as the brokers check it (BA14); null if there is none. */
export function missingDeadLetterAccess(
  security: ApiSecurity | undefined,
  { queue, topics }: Pick<QueueSummary, "queue" | "topics">,
  owner: Principal,
): string | null {
  const target = security?.users?.deadLettersOf(queue)?.topic;
  if (target === undefined || !security?.local?.isEnabled) return null;
  const { authorizer } = security.local;
  const unreadable = topics.find((topic) => !authorizer.allows(owner, "READ", "TOPIC", topic));
  if (unreadable !== undefined) return `READ on topic ${unreadable}`;
  return authorizer.allows(owner, "WRITE", "TOPIC", target) ? null : "WRITE on the dead-letter topic";
}

export function withDeadLetterError<Row extends QueueSummary | QueueDetail>(request: Viewer, row: Row): Row {
  const error = ownerError(request, row) ?? topicError(request, row);
  return error === null ? row : { ...row, dead_letter_error: error };
}

/** Everyone who may describe the queue sees this error, so it must not name the queue's owner. */
export function withPublicDeadLetterError(security: ApiSecurity | undefined, engine: Engine, row: QueueDetail) {
  const identity = { permissions: { allows: (_operation: string, type: string) => type === "TOPIC" } };
  return withDeadLetterError({ engine, context: { security }, identity }, row);
}

function ownerError({ context: { security }, identity }: Viewer, row: QueueSummary): string | null {
  const owner = security?.users?.deadLettersOf(row.queue)?.owner;
  const missing = owner && missingDeadLetterAccess(security, row, owner);
  if (!owner || !missing) return null;
  const state = security?.users?.stateOf(owner.name);
  const name = identity.permissions.allows("DESCRIBE", "CLUSTER", CLUSTER_RESOURCE) ? `, ${owner.name},` : "";
  const cause = state && isBlocked(state) ? `is ${state.status}` : `lacks ${missing}`;
  return `the queue's owner${name} ${cause}; restore its access, or transfer the queue with vitrine users transfer`;
}

function topicError({ engine, identity }: Viewer, row: QueueSummary | QueueDetail): string | null {
  const topic = "settings" in row ? row.settings.dead_letter_topic : null;
  if (!topic || engine.cache !== null || !identity.permissions.allows("DESCRIBE", "TOPIC", topic)) return null;
  return engine.topic(topic) ? null : `the dead-letter topic ${topic} does not exist; create it, or choose another`;
}
