/** The problem documents of redrives and of operations on one dead job. */
import { httpProblem, type Problem } from "@vitrine/api";
import type { JobSource } from "./headers.ts";

export function redriveInProgress(queue: string): Problem {
  return httpProblem("redrive-in-progress", `another redrive of ${queue} is in progress`, {
    hint: "retry when it has finished; if its server has crashed, its lock expires within about a minute",
  });
}

export function unknownDeadJob(queue: string, { partition, offset }: { partition: number; offset: number }): Problem {
  return httpProblem(
    "unknown-job",
    `queue ${queue} has no dead job at partition ${partition}, offset ${offset}; it may have been redriven or discarded`,
    {
      hint: `use a job's partition and offset from GET /queues/${encodeURIComponent(queue)}/dead, not those of its source`,
    },
  );
}

export function needsCopy({ topic, partition, offset }: JobSource): Problem {
  return {
    ...needCopies(1),
    detail: `the job at offset ${offset} of ${topic}-${partition} was deleted, or compaction may remove it`,
  };
}

export function needCopies(count: number): Problem {
  return httpProblem(
    "job-needs-copy",
    `the original record of ${count} dead ${count === 1 ? "job" : "jobs"} was deleted, or compaction may remove it`,
    {
      hint:
        "add ?mode=copy to append the dead letter's copy to the topic; " +
        "its other readers then receive it too, and it replaces a newer value of its key",
    },
  );
}

export function cannotReturn(reason: string): Problem {
  return httpProblem("job-cannot-return", reason, { hint: "add the job again, and discard this one" });
}

export function tooScattered(queue: string, ranges: number): Problem {
  return httpProblem(
    "dead-jobs-scattered",
    `queue ${queue} cannot store ${ranges} separate ranges of retried and discarded jobs`,
    { hint: "retry or discard the oldest dead jobs first, or redrive them with ?mode=copy" },
  );
}
