/**
 * Rejects a restore whose records the target could not decode (BK16). A record has only its schema's ID, and another
 * registry may lack that ID, or have given it to a different schema.
 */
import type { LogRecord } from "@vitrine/kafka-client";
import type { Backup, BackupTopic } from "./backup-source.ts";
import type { Chunk, Cluster } from "./cluster.ts";

export const SCHEMAS_TOPIC = "_schemas";
const LISTED_SCHEMAS_MAX = 5;

interface Registered {
  readonly id: number;
  readonly subject: string;
  /** Equal for the same ID and schema, whatever the subject and version. */
  readonly identity: string;
}

export async function checkSchemas(backup: Backup, topics: readonly BackupTopic[], target: Cluster): Promise<void> {
  if (!backup.topics.some(({ name }) => name === SCHEMAS_TOPIC)) return;
  const stored = await registeredIn(backup.read(SCHEMAS_TOPIC, 0, 0, Infinity));
  if (stored.length === 0) return;
  const registry = await target.topic(SCHEMAS_TOPIC);
  const log = registry && { topic: SCHEMAS_TOPIC, topicId: registry.id, partition: 0 };
  const bounds = log && (await target.bounds(log));
  const present = bounds ? await registeredIn(target.read(log, bounds.start, bounds.end)) : [];
  const identities = new Set(present.map(({ identity }) => identity));
  const absent = stored.filter(({ identity }) => !identities.has(identity));
  for (const topic of topics) {
    // Plain bytes can look like an ID, so the subjects of other topics do not count.
    const candidates = absent.filter(({ subject }) => mayDescribe(subject, topic.name));
    const used = await usedIds(backup, topic, new Set(candidates.map(({ id }) => id)));
    const missing = candidates.filter(({ id }) => used.has(id)).map(({ id, subject }) => `${id} of ${subject}`);
    if (missing.length === 0) continue;
    const fix =
      registry === null
        ? `restore the registry first, with --topic ${SCHEMAS_TOPIC}`
        : "register each under the same ID in the registry's IMPORT mode, or restore into a new cluster together " +
          `with --topic ${SCHEMAS_TOPIC}`;
    throw new Error(
      `the records of ${topic.name} need schemas that the target lacks or has under other IDs ` +
        `(${missing.slice(0, LISTED_SCHEMAS_MAX).join(", ")}${missing.length > LISTED_SCHEMAS_MAX ? " and more" : ""}), ` +
        `so nothing was restored; ${fix}`,
    );
  }
}

/** A subject is named after its topic, or else after its record type. It may begin with a context, as in `:.eu:`. */
function mayDescribe(subject: string, topic: string): boolean {
  const name = subject.replace(/^:[^:]*:/, "");
  return !/-(?:key|value)$/.test(name) || name === `${topic}-key` || name === `${topic}-value`;
}

async function usedIds(backup: Backup, { name, partitions }: BackupTopic, wanted: ReadonlySet<number>) {
  const used = new Set<number>();
  for (let partition = 0; partition < partitions && used.size < wanted.size; partition++)
    for await (const { records } of backup.read(name, partition, 0, Infinity))
      for (const id of records.flatMap(({ key, value }) => [schemaIdOf(key), schemaIdOf(value)]))
        if (wanted.has(id)) used.add(id);
  return used;
}

/** The wire format starts with a zero byte and the ID. -1 for anything else. */
function schemaIdOf(bytes: Uint8Array | null): number {
  if (bytes === null || bytes.length < 5 || bytes[0] !== 0) return -1;
  return new DataView(bytes.buffer, bytes.byteOffset).getInt32(1);
}

/** Includes soft-deleted versions, whose IDs still resolve. */
async function registeredIn(chunks: AsyncIterable<Chunk>): Promise<Registered[]> {
  const versions = new Map<string, Registered>();
  for await (const { records } of chunks)
    for (const record of records) {
      const { keytype, subject, version } = fieldsOf(record.key);
      if (keytype !== "SCHEMA" || typeof subject !== "string") continue;
      const { id, schema, schemaType = "AVRO", references } = fieldsOf(record.value);
      const key = JSON.stringify([subject, version]);
      if (typeof id !== "number") versions.delete(key);
      else versions.set(key, { id, subject, identity: JSON.stringify([id, schemaType, schema, references ?? []]) });
    }
  return [...versions.values()];
}

function fieldsOf(bytes: LogRecord["value"]): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(new TextDecoder().decode(bytes ?? undefined)) as object) };
  } catch {
    // A tombstone, or a record that the registry ignores too.
    return {};
  }
}
