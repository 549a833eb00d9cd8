/** ASSERT TOPIC and ASSERT SCHEMA wait until something exists, or no longer exists. */
import { setTimeout as delay } from "node:timers/promises";
import { principalText } from "@vitrine/core";
import { untilMetadata } from "@vitrine/kafka-client";
import { schemaExists } from "../formats/registry-access.ts";
import { type Position, SqlError } from "../language/errors.ts";
import type { Property, StatementOf } from "../language/statement.ts";
import { requireAccess } from "../server/authorization.ts";
import type { Session } from "../server/caller.ts";
import type { RestContext } from "./context.ts";
import type { Entity } from "./entities.ts";

const DEFAULT_TIMEOUT_MS = 1_000;
const TIMEOUT_MS_MAX = 300_000;
const POLL_MS = 100;

export async function assertTopic(
  statement: StatementOf<"assertTopic">,
  { engine }: RestContext,
  session: Session,
): Promise<Entity> {
  const { exists, topic, properties } = statement;
  const name = topic.written;
  requireAccess(session.caller, [["DESCRIBE", "TOPIC", name]], topic.at);
  const expected = exists ? properties.map(expectedCount) : [];
  const failure = () => {
    const partitions = engine.topic(name)?.partitions;
    if (partitions === undefined) return exists ? `topic ${name} does not exist` : null;
    if (!exists) return `topic ${name} exists`;
    const actual = { partitions: partitions.length, replicas: partitions[0]?.replicas.length };
    const wrong = expected.find(({ of, count }) => actual[of] !== count);
    return wrong === undefined ? null : `topic ${name} has ${actual[wrong.of]} ${wrong.of}, not ${wrong.count}`;
  };
  // Cached metadata may predate a change that another client has just made.
  await untilMetadata(engine, () => false, performance.now() + POLL_MS, [name]);
  await waitFor(statement, session, async () => {
    engine.refreshMetadata([name], "retry");
    return failure();
  });
  return { "@type": "assert_topic", topicName: name, exists };
}

export async function assertSchema(
  statement: StatementOf<"assertSchema">,
  { registry }: RestContext,
  session: Session,
): Promise<Entity> {
  const { exists, subject, id, at } = statement;
  const { caller } = session;
  if (subject !== null) requireAccess(caller, [["DESCRIBE", "SUBJECT", subject]], at);
  else if (!caller.permissions.allowsAll("DESCRIBE", "SUBJECT"))
    throw new SqlError(
      `${principalText(caller.principal)} may not describe every subject; add SUBJECT`,
      at,
      "forbidden",
    );
  const schema = `schema${id === null ? "" : ` ${id}`}${subject === null ? "" : ` in subject ${subject}`}`;
  await waitFor(statement, session, async () =>
    (await schemaExists(registry, statement)) === exists ? null : `${exists ? "there is no" : "there is a"} ${schema}`,
  );
  return { "@type": "assert_schema", subject, id, exists };
}

function expectedCount({ name, value, at }: Property) {
  if (name !== "PARTITIONS" && name !== "REPLICAS")
    throw new SqlError(`ASSERT TOPIC checks only PARTITIONS and REPLICAS, not ${name}`, at, "assertionFailed");
  if (!/^\d{1,9}$/.test(value)) throw new SqlError(`${name} must be an integer, not '${value}'`, at);
  return { of: name === "PARTITIONS" ? "partitions" : "replicas", count: Number(value) } as const;
}

/** `check` returns why the assertion does not hold, or null. */
async function waitFor(
  { timeoutMs, at }: { readonly timeoutMs: number | null; readonly at: Position },
  { signal }: Session,
  check: () => Promise<string | null>,
): Promise<void> {
  const waitMs = timeoutMs ?? DEFAULT_TIMEOUT_MS;
  if (waitMs > TIMEOUT_MS_MAX) throw new SqlError(`TIMEOUT must be at most ${TIMEOUT_MS_MAX / 1_000} seconds`, at);
  const deadlineMs = performance.now() + waitMs;
  for (let failure = await check(); failure !== null; failure = await check()) {
    if (performance.now() >= deadlineMs)
      throw new SqlError(`the assertion failed after ${waitMs} ms: ${failure}`, at, "assertionFailed");
    await delay(POLL_MS);
    signal.throwIfAborted();
  }
}
