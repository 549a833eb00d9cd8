/** What kafka-client fails with, in HTTP's words: a status, names of fields, and what to do in paths that can be typed. */
import { httpProblem, kafkaProblem, offsetOutOfRange, type Problem, type ProblemExtra } from "@vitrine/api";
import type { ErrorName } from "@vitrine/core";
import type { Failure, FailureReason } from "@vitrine/kafka-client";

export function problemOf(failure: Failure): Problem {
  const { error, message, retriable, sideEffects, reason, ...facts } = failure;
  const extra = { ...fieldsOf(facts), retriable, side_effects: sideEffects };
  if (reason !== undefined) return problemOfReason(reason, failure, extra);
  const hint = HINTS[error]?.replaceAll("{group}", () => encodeURIComponent(failure.group ?? ""));
  return kafkaProblem(error, message, hint === undefined ? extra : { ...extra, hint });
}

/** Only clusters that are attached to have users. */
const MORE_RIGHTS =
  "everybody here acts as the user of --command-config: an administrator of the cluster gives it more rights with kafka-acls.sh --add";

/** What to do about errors that mean one thing, whoever asked. */
const HINTS: Partial<Record<ErrorName, string>> = {
  NON_EMPTY_GROUP:
    "stop its members first (GET /groups/{group} lists them), or leave with DELETE /groups/{group}/members/{member}",
  GROUP_ID_NOT_FOUND: "GET /groups lists those there are",
  UNKNOWN_MEMBER_ID:
    "the group has live members, which commit by themselves: stop them first, or commit as one of them",
  GROUP_SUBSCRIBED_TO_TOPIC: "a member still subscribes to the topic: stop it first",
  UNSTABLE_OFFSET_COMMIT: "ask again when it has ended: GET /transactions?open=1 names it",
  TRANSACTIONAL_ID_NOT_FOUND: "GET /transactions lists those there are",
  TOPIC_AUTHORIZATION_FAILED: MORE_RIGHTS,
  GROUP_AUTHORIZATION_FAILED: MORE_RIGHTS,
  CLUSTER_AUTHORIZATION_FAILED: MORE_RIGHTS,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: MORE_RIGHTS,
};

function problemOfReason(reason: FailureReason, failure: Failure, extra: ProblemExtra): Problem {
  const { error, message, group = "", member = "", topic = "", partition = -1 } = failure;
  const say = (hint: string, more: ProblemExtra = {}) => kafkaProblem(error, message, { ...extra, hint, ...more });
  switch (reason.kind) {
    case "unknown-topic":
      return say(
        reason.near === null
          ? `curl -X PUT .../topics/${topic} creates it; producing to it does too`
          : `did you mean ${reason.near}?`,
      );
    case "outside-log": {
      const { offset = -1, logStart = 0, end = 0 } = failure;
      return offsetOutOfRange({ topic, partition, offset, logStart, end });
    }
    case "no-key":
      return say('compaction keeps the newest record of each key: give "key" in the envelope, or ?key=');
    case "batch-too-large":
      return say(
        "send many records as application/x-ndjson, which is cut into batches by the server; for one large record raise max.message.bytes",
      );
    case "disk-full":
      return kafkaProblem(error, message, { ...extra, status: 507 });
    case "damaged-batch": {
      const { leader = -1, isr = [] } = failure;
      const others = isr.filter((id) => id !== leader);
      if (others.length === 0)
        return say(
          `no other replica is in sync: restore the files of broker ${leader} from a copy, or read on behind the batch`,
          { status: 500 },
        );
      return say(
        `in sync are also ${others.join(", ")}: stop broker ${leader}, so that another one leads, and read again`,
        { status: 503 },
      );
    }
    case "unreadable-batch":
      return say("read on behind the batch", { status: 500 });
    case "identity-reused":
      return httpProblem({
        status: 422,
        slug: "idempotency-key-reused",
        title: "The key names another request",
        detail: `${topic}-${partition} has taken another body under Idempotency-Key ${reason.name}; nothing was written`,
        hint: "a key belongs to one request: make a new one for each",
      });
    case "newer-run":
      return say(
        "another run of the program has taken over; to take over again raise Producer-Epoch and begin with Producer-Seq 0",
        { status: 409 },
      );
    case "records-missing":
      return say("send what is missing first", { status: 409 });
    case "member-not-committed":
      return say(
        "GET .../records shows the assignment it has now; what was not committed is delivered again to whoever has it",
      );
    case "member-gone":
      return say(
        `join again: curl -d '{"topics":["..."],"member":${JSON.stringify(member)}}' .../groups/${encodeURIComponent(group)}/members ; reading goes on at the committed offsets`,
        { status: 404 },
      );
    case "unknown-producer":
      return httpProblem({
        status: 404,
        slug: "unknown-producer",
        title: "Unknown producer",
        detail: message,
        hint: "GET .../producers lists those it does",
      });
    case "coordinated-transaction":
      return say(`POST /transactions/${encodeURIComponent(failure.transactionalId ?? "")}/abort ends all of it`);
  }
}

/** `leaderEpoch` is `leader_epoch` in documents. */
function fieldsOf(facts: object): ProblemExtra {
  return Object.fromEntries(
    Object.entries(facts).map(([name, value]) => [
      name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
      value as unknown,
    ]),
  );
}
