/** Planted bugs that show only after days, injected into the log. */
import { recordFormat } from "@vitrine/protocol";
import { ATTRIBUTE } from "@vitrine/protocol/batch";
import type { Batch, PartitionLog } from "@vitrine/storage/log";

export const PLANTED_MONTHS_BUGS = [
  {
    bug: "tombstone-dropped-by-own-clock",
    is: "a replica removes an expired tombstone that an absent replica lacks",
    profile: "months",
    seeds: 20,
    firstSeed: 8,
    rule: "S102",
  },
  {
    bug: "marker-dropped-by-own-clock",
    is: "a replica removes an expired transaction marker that an absent replica lacks",
    profile: "months",
    seeds: 20,
    rule: "S103",
  },
  {
    bug: "tombstones-never-expire",
    is: "compaction keeps tombstones and markers although every replica has them",
    profile: "months",
    seeds: 20,
    rule: "S107",
  },
] as const;

/** The log overrides that implement these bugs. */
export function monthsOverrides(log: PartitionLog, bugs: ReadonlySet<string>): Partial<PartitionLog> {
  if (bugs.has("tombstones-never-expire"))
    return { clean: (id, request) => log.clean(id, { ...request, plan: { ...request.plan, nowMs: 0 } }) };
  const dropsMarkers = bugs.has("marker-dropped-by-own-clock");
  if (!dropsMarkers && !bugs.has("tombstone-dropped-by-own-clock")) return {};
  let nowMs = 0;
  const isDropped = ({ meta }: Batch) =>
    meta.isControl === dropsMarkers &&
    (meta.attributes & ATTRIBUTE.deleteHorizon) !== 0 &&
    meta.baseTimestampMs <= nowMs;
  return {
    clean: (id, request) => {
      ({ nowMs } = request.plan);
      log.clean(id, request);
    },
    replace: (from, upTo, batches) => {
      const left = batches.map((batch) => (isDropped(batch) ? withOnlyValues(batch) : batch));
      log.replace(from, upTo, left);
    },
  };
}

function withOnlyValues(batch: Batch): Batch {
  const opened = recordFormat.open(batch.bytes);
  const kept = batch.meta.isControl ? [] : opened.records.flatMap(({ hasValue }, at) => (hasValue ? [at] : []));
  const bytes = kept.length > 0 ? opened.keep(kept, null) : recordFormat.withoutRecords(batch.bytes);
  return { bytes, meta: recordFormat.meta(bytes) };
}
