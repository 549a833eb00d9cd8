/**
 * The topic setting in which `POST /clear` records where it emptied each partition, as `TOPIC_ID,OFFSET,OFFSET,...`.
 * As metadata, it reaches every broker and survives restarts. The id makes a copy on another topic inert.
 */
export const CLEARED_OFFSETS = "vitrine.cleared.offsets";

/** The offset below which a clear removed the partition's records, or 0. */
export function clearedOffsetOf(config: ReadonlyMap<string, string>, topicId: string, partition: number): number {
  const fields = config.get(CLEARED_OFFSETS)?.split(",", partition + 2);
  const offset = fields?.[0] === topicId ? Number(fields[partition + 1]) : 0;
  return Number.isSafeInteger(offset) && offset > 0 ? offset : 0;
}
