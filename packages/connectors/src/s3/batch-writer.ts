/** Writes a batch without overwriting the records of another topic, and without storing a record twice (IO84). */
import type { ObjectFormat } from "./object-format.ts";
import { objectName } from "./object-names.ts";
import type { NewObject, ObjectStore } from "./object-store.ts";
import type { Buffered, PartitionBuffer } from "./partition-buffer.ts";
import type { S3Config } from "./s3-settings.ts";

export interface Target {
  readonly config: S3Config;
  readonly format: ObjectFormat;
  readonly store: ObjectStore;
  readonly warn: (message: string) => void;
}

/** Writes the buffer's complete batches; with `early` also the incomplete one. What fails stays in the buffer. */
export async function writeBatches(target: Target, buffer: PartitionBuffer, early: boolean): Promise<void> {
  for (let batch = buffer.batch(early); batch !== null; batch = buffer.batch(early))
    if (await writeBatch(target, buffer, batch)) buffer.remove(batch.length);
}

/** False: the batch has to be cut again, where an earlier run ended it. */
async function writeBatch(target: Target, buffer: PartitionBuffer, batch: readonly Buffered[]): Promise<boolean> {
  const { config, format, store, warn } = target;
  const lastOffset = batch.at(-1)!.original.offset;
  const byFolder = Map.groupBy(batch, ({ prefix }) => prefix)
    .values()
    .map((records) => format.project?.(records) ?? records);
  for (const records of byFolder.flatMap((inFolder) => Map.groupBy(inFolder, ({ encoder }) => encoder.id).values())) {
    const { original, origin, prefix, encoder, topic } = records[0]!;
    const content = {
      body: await encoder.encode(
        records.map(({ row }) => row),
        topic,
      ),
      contentType: format.contentType,
      metadata: { "topic-id": origin, "batch-last-offset": String(lastOffset) },
      ...(config["s3.object.tagging"] ? { tags: tagsOf(config, records) } : {}),
    };
    const named = (...more: string[]): NewObject => ({
      ...content,
      key: prefix + objectName(config, original, ...more) + format.extension,
    });
    let object = named();
    let existing = await store.create(object);
    if (existing === null) continue;
    if (existing.metadata?.["topic-id"] !== origin) {
      // A stored object may have no metadata. Equal bytes at least show that nothing would be added.
      if (existing.isSame && existing.metadata?.["topic-id"] === undefined) continue;
      if (existing.metadata === null)
        warn(`${object.key} exists and cannot be read, so records may be stored twice; allow s3:GetObject`);
      object = named(origin);
      existing = await store.create(object);
      if (existing === null) continue;
    }
    const earlierLast = Number(existing.metadata?.["batch-last-offset"] ?? lastOffset);
    const isFirst = records[0] === batch[0];
    if (isFirst && earlierLast !== lastOffset && earlierLast >= original.offset && buffer.endAt(earlierLast))
      return false;
    if (!existing.isSame) await store.overwrite(object);
  }
  return true;
}

function tagsOf(config: S3Config, records: readonly Buffered[]): Record<string, string> {
  const pairs = config["s3.object.tagging.key.value.pairs"].map((pair) => {
    const [key = "", ...value] = pair.split(":");
    return [key, value.join(":")] as const;
  });
  return {
    startOffset: String(records[0]!.original.offset),
    endOffset: String(records.at(-1)!.original.offset),
    recordCount: String(records.length),
    ...Object.fromEntries(pairs),
  };
}
