/** Applies to a copy what the source has deleted since it was copied, and detects records that the copy has lost. */
import { hash } from "node:crypto";
import { counted } from "@vitrine/core";
import { type LogRecord, sizeOf } from "@vitrine/kafka-client";
import { boundsOf, firstRecords, nameOf, scan } from "./cluster.ts";
import { type CopyWriter, type PartitionCopy, writeTombstones } from "./copy-partition.ts";
import { fingerprintOf } from "./record-identity.ts";
import { RECOPY_HINT } from "./resume.ts";
import { BY_ARRIVAL, deletesOldRecords, isCompacted, isExpired, sizeLimitBytes } from "./topic-settings.ts";
import { translateOffset } from "./translate-offset.ts";

/** Bounds memory: a larger partition is read several times, each time for a share of its keys. */
const RECORDS_PER_PASS = 1_000_000;
const BATCH_HEADER_BYTES = 61;

/**
 * Makes the copy start at the same record as the source, and returns the number of offsets deleted. `isInUse` protects
 * a target that has gone live from a source that was emptied afterwards.
 */
export async function reconcileStart(copy: PartitionCopy, isInUse: () => Promise<boolean>): Promise<number> {
  const { from, to, settings } = copy;
  // In this order, so that records that expire on both sides meanwhile do not appear to be lost.
  const { start } = await boundsOf(to);
  const source = await boundsOf(from);
  if (!deletesOldRecords(settings)) return 0;
  const wanted = await translateOffset(copy, source.start);
  const isRetained = (record: LogRecord) => !isExpired(record, settings, Date.now());
  let retained = 0;
  if (start > wanted && !isCompacted(settings)) {
    let missing = start - wanted;
    await scan(from, source.start, source.end, (record) => {
      if (isRetained(record)) retained += 1;
      return (missing -= 1) > 0;
    });
    if (retained > 0 && !(await mayBeTrimmedBySize(copy)))
      throw new Error(
        `the target has deleted ${counted(retained, "record")} of ${nameOf(to)} that the source retains; ${RECOPY_HINT}`,
      );
  }
  if (start >= wanted || source.start === 0) return 0;
  // A size limit does not justify deleting from a topic in use, because the target's own retention enforces it.
  await scan(to, start, wanted, (record) => void (retained += isRetained(record) ? 1 : 0));
  if (retained > 0 && (await isInUse()))
    throw new Error(
      `the source has deleted ${counted(retained, "record")} of ${nameOf(from)}, but the target keeps them because ` +
        `consumers may already use the topic there; to match the source, delete the records before offset ${wanted} ` +
        "at the target and run again",
    );
  await to.cluster.deleteRecords(to, wanted);
  return wanted - start;
}

/**
 * Whether `retention.bytes` can explain records missing from the start of the copy. A broker deletes a segment only if
 * the rest still reaches the limit. Stored sizes are unknown, so this assumes uncompressed batches of one record.
 */
async function mayBeTrimmedBySize({ to, settings }: PartitionCopy): Promise<boolean> {
  const limitBytes = sizeLimitBytes(settings);
  if (limitBytes === Infinity) return false;
  const { start, end } = await boundsOf(to);
  if (start === 0) return false;
  let bytes = 0;
  await scan(to, start, end, (record) => (bytes += BATCH_HEADER_BYTES + sizeOf([record])) < limitBytes);
  return bytes >= limitBytes;
}

/** Whether the first record at or after `offset` is past `retention.ms`, so that the target may delete it at once. */
export async function isExpiredAt({ from, map, settings }: PartitionCopy, offset: number): Promise<boolean> {
  if (!deletesOldRecords(settings) || settings.get(BY_ARRIVAL) === "true") return false;
  const [record] = await firstRecords(from, offset, map.end.source, 1);
  return record !== undefined && isExpired(record, settings, Date.now());
}

/**
 * Compares the latest value of every key of a compacted partition. A key that only the copy has was deleted by a
 * tombstone that the source removed before it could be copied, so it gets a new one, unless the topic is in use.
 * Returns the number of those keys.
 */
export async function reconcileKeys(
  copy: CopyWriter,
  isInUse: () => Promise<boolean>,
  recordsPerPass = RECORDS_PER_PASS,
): Promise<number> {
  const { from, to, map, settings } = copy;
  if (!isCompacted(settings)) return 0;
  // A key can be absent because a record that is not copied yet has replaced it. The run is then reported as behind.
  const hasNewRecords = async () => (await boundsOf(from)).end > map.end.source;
  if (await hasNewRecords()) return 0;
  const passes = Math.ceil((map.end.copy - (await boundsOf(to)).start) / recordsPerPass) || 1;
  let deleted = 0;
  for (let pass = 0; pass < passes; pass++) {
    const isInPass = (key: Uint8Array) => passes === 1 || hash("sha1", key, "buffer").readUInt32BE() % passes === pass;
    let keys = await compareKeys(copy, isInPass);
    // A tombstone that is removed during the scan makes its key look alive.
    if (keys.differing.length > 0) keys = await compareKeys(copy, isInPass);
    if (await hasNewRecords()) break;
    if (keys.differing.length > 0)
      throw new Error(
        `${nameOf(to)} lacks the latest value of ${counted(keys.differing.length, "key")} at the target, such as ` +
          `${exampleOf(keys.differing)}; ${RECOPY_HINT}`,
      );
    if (keys.onlyInCopy.length > 0 && (await isInUse()))
      throw new Error(
        `the source has deleted ${counted(keys.onlyInCopy.length, "key")} of ${nameOf(from)}, such as ` +
          `${exampleOf(keys.onlyInCopy)}, but the target keeps them because consumers may already use the topic ` +
          `there; if they have switched over, stop moving this topic; ${RECOPY_HINT}`,
      );
    await writeTombstones(copy, keys.onlyInCopy);
    deleted += keys.onlyInCopy.length;
  }
  return deleted;
}

const exampleOf = (keys: readonly Buffer[]) => JSON.stringify(keys[0]!.toString().slice(0, 100));

async function compareKeys(copy: PartitionCopy, isWanted: (key: Uint8Array) => boolean) {
  const { from, to, map, settings } = copy;
  const keyOf = ({ key }: LogRecord) => (key !== null && isWanted(key) ? Buffer.from(key).toString("latin1") : null);
  const inCopy = new Map<string, string>();
  await scan(to, 0, map.end.copy, (record) => {
    const key = keyOf(record);
    if (key === null) return;
    if (record.value === null) inCopy.delete(key);
    else inCopy.set(key, fingerprintOf(record));
  });
  const [live, differing] = [new Set<string>(), new Set<string>()];
  await scan(from, 0, map.end.source, (record) => {
    const key = keyOf(record);
    if (key === null) return;
    differing.delete(key);
    live.delete(key);
    if (record.value === null) return;
    live.add(key);
    const mayBeDeleted = !inCopy.has(key) && isExpired(record, settings, Date.now());
    if (!mayBeDeleted && inCopy.get(key) !== fingerprintOf(record)) differing.add(key);
  });
  const absent = [...differing].filter((key) => !inCopy.has(key));
  if (absent.length > 0 && (await mayBeTrimmedBySize(copy))) for (const key of absent) differing.delete(key);
  const asBytes = (keys: Iterable<string>) => Array.from(keys, (key) => Buffer.from(key, "latin1"));
  return { differing: asBytes(differing), onlyInCopy: asBytes(inCopy.keys().filter((key) => !live.has(key))) };
}
