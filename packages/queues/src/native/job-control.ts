/** Changes the state of single jobs without a receipt. Only Vitrine's brokers can do that (QD9). */
import { httpProblem, type Problem, throwProblem } from "@vitrine/api";
import { type Uuid, ZERO_UUID } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { pollUntil } from "@vitrine/kafka-client";
import type { QueueTarget } from "../backend.ts";
import type { JobSource } from "../dead-letters/headers.ts";
import { Settler } from "./settler.ts";

/** A dead letter is readable shortly before its leader completes the failed record. */
const REOPEN_WAIT_MS = 5_000;
const NO_DELIVERY = { leaseId: ZERO_UUID, deliveryCount: 1, stateEpoch: 0 };

export class JobControl {
  readonly #settler: Settler;

  constructor(engine: Engine) {
    this.#settler = new Settler(engine);
  }

  async reopen(queue: string, topicId: Uuid, job: JobSource): Promise<"returned" | "needs_copy" | Problem> {
    const attempt = async () => {
      const settled = await this.#settler.settle(queue, { ...job, ...NO_DELIVERY, topicId }, { type: "reopen" });
      if (!("problem" in settled)) return "returned" as const;
      if (settled.status === "stale") return "needs_copy" as const;
      return settled.status === "redelivered" ? null : settled.problem;
    };
    return (await pollUntil(attempt, { timeoutMs: REOPEN_WAIT_MS, backoffMs: 50 })) ?? notReady(job);
  }

  /** Succeeds for a job that is already waiting. */
  async runNow({ queue, topics }: QueueTarget, job: JobSource): Promise<void> {
    const topicId = topics.find(({ name }) => name === job.topic)?.id ?? throwProblem(notDelayed(queue, job, "stale"));
    const settled = await this.#settler.settle(queue, { ...job, ...NO_DELIVERY, topicId }, { type: "run_now" });
    if ("problem" in settled) throwProblem(settled.status ? notDelayed(queue, job, settled.status) : settled.problem);
  }
}

function nameOf({ topic, partition, offset }: JobSource): string {
  return `job at offset ${offset} of ${topic}-${partition}`;
}

function notDelayed(queue: string, job: JobSource, status: string): Problem {
  const hint = `GET /queues/${encodeURIComponent(queue)}/jobs?state=delayed lists the delayed jobs`;
  if (status === "stale") {
    const detail = `queue ${queue} has no ${nameOf(job)}`;
    return httpProblem("unknown-job", detail, { hint });
  }
  const detail = `the ${nameOf(job)} is already ${status === "redelivered" ? "in flight" : "complete"}`;
  return httpProblem("job-not-delayed", detail, { hint });
}

function notReady(job: JobSource): Problem {
  return httpProblem(
    "redrive-not-ready",
    `the ${nameOf(job)} is still being dead-lettered, or its partition has too many open jobs`,
    { hint: "retry when the workers have completed some jobs" },
  );
}
