import type { DeadJob } from "@vitrine/api";
import { storedBytes } from "../../format/stored-part.ts";

export interface DeadJobRow extends Pick<
  DeadJob,
  "partition" | "offset" | "timestamp" | "source" | "delivery_count" | "reason"
> {
  readonly key: Uint8Array | null;
  /** In base64; null if the job has no value. */
  readonly value: string | null;
}

/** Parses a `DeadJobList` that was read with `value_format=base64`, which preserves digits and line breaks. */
export function parseDeadJobs(text: string): DeadJobRow[] {
  return (JSON.parse(text) as { jobs: DeadJob[] }).jobs.map((job) => {
    const key = job.key_b64 ?? job.key ?? null;
    return {
      ...job,
      key: key === null ? null : storedBytes(key, job.key_b64 !== undefined),
      value: job.value as string | null,
    };
  });
}
