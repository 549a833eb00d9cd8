/**
 * Client quotas over HTTP, where all callers count as one client. A delay of up to one second is spent in the request;
 * a longer one is reported as 429. The headers and problem type follow draft-ietf-httpapi-ratelimit-headers.
 */
import { kafkaProblem, throwProblem } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { FastifyReply } from "fastify";
import { QUOTA_WAIT_MS_MAX } from "@vitrine/kafka-client";

const PROBLEM_TYPE = "https://iana.org/assignments/http-problem-types#quota-exceeded";

/** Sets RateLimit-Policy on the response. Fails with 429 if the throttle time exceeds QUOTA_WAIT_MS_MAX. */
export function checkQuota(engine: Engine, reply: FastifyReply | null, kind: "produce" | "fetch"): void {
  const quota = engine.quota(kind);
  if (quota === null) return;
  const { bytesPerSecond, waitMs } = quota;
  const policy = `"${kind}";q=${Math.floor(bytesPerSecond)};qu="content-bytes";w=1`;
  reply?.header("ratelimit-policy", policy);
  if (waitMs <= QUOTA_WAIT_MS_MAX) return;
  const seconds = Math.ceil(waitMs / 1_000);
  const detail =
    `HTTP clients have exceeded the ${kind} quota of ${Math.floor(bytesPerSecond)} bytes per second; ` +
    `retry in ${seconds} s`;
  const problem = kafkaProblem("THROTTLING_QUOTA_EXCEEDED", detail, {
    type: PROBLEM_TYPE,
    title: "Quota exceeded",
    "violated-policies": [kind],
    retriable: true,
    side_effects: "none",
    hint: "HTTP requests use the quotas of the client id vitrine-http: kafka-configs --describe --entity-type clients",
  });
  throwProblem(problem, {
    "retry-after": String(seconds),
    "ratelimit-policy": policy,
    ratelimit: `"${kind}";r=0;t=${seconds}`,
  });
}
