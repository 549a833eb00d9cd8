/**
 * Maps kafka-client failures to HTTP problems, with a status, JSON field names, and hints that name the endpoint to
 * use.
 */
import type { ErrorName, Failure, FailureReason } from "@vitrine/core";
import { httpProblem, kafkaProblem, offsetOutOfRange, type Problem, type ProblemExtra } from "./problem.ts";
import { formatVersion } from "./records/record-version.ts";

export function problemOf(failure: Failure): Problem {
  const { error, message, retriable, sideEffects, reason, ...details } = failure;
  const extra = { ...fieldsOf(details), retriable, side_effects: sideEffects };
  if (reason !== undefined) return problemOfReason(reason, failure, extra);
  const hint = HINTS[error]?.replaceAll("{group}", () => encodeURIComponent(failure.group ?? ""));
  return kafkaProblem(error, message, hint === undefined ? extra : { ...extra, hint });
}

const AUTHORIZATION_HINT =
  "an administrator can allow it with vitrine acls add; on an attached cluster, grant access to the signed-in user " +
  "or the user in --command-config with kafka-acls.sh --add";

/** Hints for errors that have the same meaning on every route. */
const HINTS: Partial<Record<ErrorName, string>> = {
  NON_EMPTY_GROUP:
    "stop the group's members first (GET /groups/{group} lists them), or leave with " +
    "DELETE /groups/{group}/members/{member} ; a killed member stays until its session times out",
  GROUP_ID_NOT_FOUND: "GET /groups lists the existing groups",
  UNKNOWN_MEMBER_ID:
    "the group has active members, which commit their own offsets: stop them first, or commit as one of them",
  GROUP_SUBSCRIBED_TO_TOPIC: "a member is still subscribed to the topic: stop it first",
  UNSTABLE_OFFSET_COMMIT: "retry after the transaction ends; GET /transactions?open=1 lists it",
  TRANSACTIONAL_ID_NOT_FOUND: "GET /transactions lists the existing transactional ids",
  TOPIC_AUTHORIZATION_FAILED: AUTHORIZATION_HINT,
  GROUP_AUTHORIZATION_FAILED: AUTHORIZATION_HINT,
  CLUSTER_AUTHORIZATION_FAILED: AUTHORIZATION_HINT,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: AUTHORIZATION_HINT,
};

function problemOfReason(reason: FailureReason, failure: Failure, extra: ProblemExtra): Problem {
  const { error, message, group = "", member = "", topic = "", partition = -1 } = failure;
  const withHint = (hint: string, more: ProblemExtra = {}) => kafkaProblem(error, message, { ...extra, hint, ...more });
  switch (reason.kind) {
    case "unknown-topic":
      return withHint(
        reason.near === null
          ? `curl -X PUT .../topics/${topic} creates it; producing to it does too`
          : `did you mean ${reason.near}?`,
      );
    case "outside-log": {
      const { offset = -1, logStart = 0, end = 0 } = failure;
      return offsetOutOfRange({ topic, partition, offset, logStart, end });
    }
    case "no-key":
      return withHint('compaction retains the latest record per key: set "key" in the envelope, or use ?key=');
    case "batch-too-large":
      return withHint(
        "send many records as application/x-ndjson, which the server splits into batches; for one large record, " +
          "raise max.message.bytes",
      );
    case "withdrawn":
      return httpProblem("write-withdrawn", message, { sideEffects: failure.sideEffects });
    case "disk-full":
      return kafkaProblem(error, message, { ...extra, status: 507 });
    case "damaged-batch": {
      const { leader = -1, isr = [] } = failure;
      const others = isr.filter((id) => id !== leader);
      if (others.length === 0)
        return withHint(
          `no other replica is in sync: restore the damaged file of broker ${leader}, or resume after the batch`,
          { status: 500 },
        );
      return withHint(
        `other in-sync replicas: ${others.join(", ")}; stop broker ${leader} so that one of them becomes the ` +
          "leader, then retry",
        { status: 503 },
      );
    }
    case "no-good-copy":
      return withHint(`to skip the damage, resume reading at offset ${reason.resumeOffset}`, { status: 500 });
    case "unreadable-batch":
      return withHint("resume reading after the batch", { status: 500 });
    case "missing-codec":
      return withHint("lz4 needs the native module lz4-napi: reinstall Vitrine with its optional dependencies", {
        status: 500,
      });
    case "identity-reused":
      return httpProblem(
        "idempotency-key-reused",
        `${topic}-${partition} already accepted a different body with Idempotency-Key ${reason.name}; ` +
          "nothing was written",
        { hint: "use a new key for each distinct request" },
      );
    case "mismatch":
      return httpProblem("precondition-failed", message, {
        hint: `GET /topics/${topic}/latest?key=KEY, and retry with its version, or If-None-Match: * if it has none`,
        extra: { current_version: reason.current && formatVersion(reason.current) },
      });
    case "undecided":
      return httpProblem("condition-undecided", message, { extra });
    case "newer-run":
      return withHint(
        "a newer instance of this producer has taken over; to take over again, raise Producer-Epoch and restart " +
          "at Producer-Seq 0",
        { status: 409 },
      );
    case "records-missing":
      return withHint("send the missing records first", { status: 409 });
    case "member-not-committed":
      return withHint(
        "GET .../records shows the member's current assignment; uncommitted records are redelivered to the " +
          "partition's owner",
      );
    case "member-gone":
      return withHint(
        `join again: curl -d '{"topics":["..."],"member":${JSON.stringify(member)}}' .../groups/${encodeURIComponent(group)}/members ; consumption resumes at the committed offsets`,
        { status: 404 },
      );
    case "unknown-producer":
      return httpProblem("unknown-producer", message, {
        hint: "GET .../producers lists the partition's known producers",
      });
    case "coordinated-transaction":
      return withHint(
        `POST /transactions/${encodeURIComponent(failure.transactionalId ?? "")}/abort aborts the whole transaction`,
      );
  }
}

/** Converts keys to snake_case. */
function fieldsOf(details: object): ProblemExtra {
  return Object.fromEntries(
    Object.entries(details).map(([name, value]) => [
      name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
      value as unknown,
    ]),
  );
}
