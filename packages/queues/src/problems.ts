/** The problem documents of queues. Clients branch on their `type`. */
import { type AcknowledgementResult, httpProblem, type Problem, throwProblem } from "@vitrine/api";
import { counted } from "@vitrine/core";
import type { SettleResult } from "@vitrine/protocol/types";

export function unknownQueue(queue: string, detail = `queue ${queue} does not exist`): Problem {
  return httpProblem("unknown-queue", detail, {
    hint:
      `curl -X PUT .../queues/${encodeURIComponent(queue)} creates it; ` +
      `add -d '{"topic":"..."}' for a topic of another name`,
    extra: { queue },
  });
}

export function notAQueue(queue: string, groupType: string): Problem {
  return httpProblem(
    "not-a-queue",
    `${queue} is the id of a ${groupType} group, and a queue needs a group id of its own`,
    {
      hint: `use another name, with {"topic":"..."} for the topic; GET /groups/${encodeURIComponent(queue)} shows the group`,
      extra: { queue },
    },
  );
}

export function invalidReceipt(queue: string): Problem {
  return httpProblem("invalid-receipt", `the receipt is incomplete, or was not issued by queue ${queue}`, {
    hint: "use the job's receipt field from the receive response, unchanged",
  });
}

export function invalidSetting(field: string, detail: string, hint: string): Problem {
  const errors = [{ pointer: `/${field}`, detail }];
  return httpProblem("invalid-body", detail, { hint, errors });
}

export function tooLong(field: string, length: number, max: number): Problem {
  const detail = `${field} has ${length} UTF-16 code units, and the limit is ${max}`;
  return invalidSetting(field, detail, "shorten it; an emoji counts as two or more");
}

export function workerBusy(queue: string, running: number): Problem {
  return httpProblem(
    "worker-busy",
    `the next job of queue ${queue} may crash its worker and must run alone, but this one is running ${running}`,
    { hint: "finish those jobs, then receive with running=0" },
  );
}

export function tooManyWaiters(queue: string, max: number): Problem {
  return httpProblem(
    "too-many-waiters",
    `${max} receives of this caller are already waiting for jobs of queue ${queue} in this process`,
    { hint: "use fewer long polls, with a larger max" },
  );
}

export function failedAcknowledgement(receipt: string, problem: Problem): AcknowledgementResult {
  return { receipt, ok: false, problem: problem as NonNullable<AcknowledgementResult["problem"]> };
}

interface JobPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** Why an acknowledgement did not apply. `job` is null if its topic no longer exists. */
export function settleProblem(status: Exclude<SettleResult["status"], "ok">, job: JobPosition | null): Problem {
  const name = job === null ? "the job" : `the job at offset ${job.offset} of ${job.topic}-${job.partition}`;
  const extra = job === null ? {} : { topic: job.topic, partition: job.partition, offset: job.offset };
  switch (status) {
    case "redelivered":
      return httpProblem("job-redelivered", `${name} was delivered again after this receipt's lock ended`, {
        hint: "extend the lock while the job runs, or receive with a larger lock_ms",
        extra,
      });
    case "completed":
      return httpProblem("job-completed", `${name} was already accepted, rejected or out of deliveries`, { extra });
    case "stale":
      return httpProblem(
        "stale-receipt",
        `${name} is no longer in the queue: the queue was purged, reset or deleted, or the topic was deleted`,
        { extra },
      );
    case "renewal_disabled":
      return httpProblem(
        "renewal-disabled",
        `the lock of ${name} cannot be extended: the group config share.renew.acknowledge.enable is false`,
        { hint: "set that config to true, or receive with a larger lock_ms", extra },
      );
  }
}

/** Fails with 412 unless the queue is known to have at most `max` such jobs (QU22). Without `max`, it passes. */
export function checkCount(queue: string, kind: "open" | "dead", count: number | null, max: number | undefined): void {
  if (max === undefined || (count !== null && count <= max)) return;
  const found = count === null ? `an unknown number of ${kind} jobs` : counted(count, `${kind} job`);
  throwProblem(
    httpProblem(
      "precondition-failed",
      `queue ${queue} has ${found}, but the request allows at most ${max}, so nothing was changed`,
      { hint: `check the queue's counts, then retry with a higher max_${kind}` },
    ),
  );
}
