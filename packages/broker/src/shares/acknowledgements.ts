/** Applies a session's acknowledgements, and waits until changes are written (SH30 to SH32). */
import type { Rejection } from "@vitrine/core";
import type { AcknowledgementBatch, SharePartitionMachine } from "@vitrine/coordinators/share-partition";
import { versionOf } from "../handlers/request-version.ts";
import type { BrokerParts } from "../requests/request.ts";
import { HostedShare, nowOf } from "./hosted-share.ts";
import { denialOf, invalidRequest, type ShareRequest, waitUntil } from "./share-request.ts";
import type { TopicIdPartition } from "./share-sessions.ts";

const REJECT = 3;
const RENEW = 4;

/** The result of changing one share partition. */
export interface Outcome {
  readonly at: TopicIdPartition;
  error: Rejection | null;
  /** Null once there is nothing to wait for. */
  write: { readonly share: HostedShare; readonly machine: SharePartitionMachine; readonly sequence: number } | null;
}

export function acknowledge(
  shareRequest: ShareRequest,
  at: TopicIdPartition,
  batches: readonly AcknowledgementBatch[],
  isRenewAck: boolean,
): Outcome {
  const { parts, groupId, memberId } = shareRequest;
  const failed = (error: Rejection | null): Outcome => ({ at, error, write: null });
  if (!parts.image().topicsById.has(at.topicId)) return failed({ error: "UNKNOWN_TOPIC_ID", message: null });
  const allowsRenew = isRenewAck && versionOf(shareRequest.request) >= 2;
  const found = validate(batches, allowsRenew) ?? denialOf(shareRequest, at) ?? parts.shares.find(groupId, at);
  if (found !== null && !(found instanceof HostedShare))
    return failed(found.error === "NOT_LEADER_OR_FOLLOWER" && batches.length === 0 ? null : found);
  if (batches.length === 0) return failed(null);
  const machine = found?.machine;
  if (!found || !machine)
    return failed({ error: "UNKNOWN_TOPIC_OR_PARTITION", message: "No records of this partition are acquired." });
  const error = machine.acknowledge(memberId, batches, nowOf(parts.runtime));
  found.changed();
  return error ? failed(error) : { at, error, write: { share: found, machine, sequence: machine.requiredSequence } };
}

/** Calls `onDone` once every outcome is written or has an error. */
export function afterWrites(
  parts: BrokerParts,
  outcomes: readonly Outcome[],
  onDone: () => void,
  waitMs = parts.runtime.settings.shares.writeTimeoutMs,
): void {
  const keys = () => outcomes.flatMap(({ write }) => (write ? [write.share.key] : []));
  waitUntil(parts, waitMs, keys, (isExpired) => {
    for (const outcome of outcomes) checkWrite(outcome, isExpired);
    if (outcomes.some(({ write }) => write !== null)) return false;
    onDone();
    return true;
  });
}

function checkWrite(outcome: Outcome, isExpired: boolean): void {
  if (outcome.write === null) return;
  const { share, machine, sequence } = outcome.write;
  if (machine.writtenSequence < sequence) {
    if (share.machine !== machine)
      outcome.error = {
        error: "NOT_LEADER_OR_FOLLOWER",
        message: "The partition's leader changed, or the group's offsets were reset, before the change was confirmed.",
      };
    else if (isExpired)
      outcome.error = {
        error: "REQUEST_TIMED_OUT",
        message: "The group coordinator has not confirmed the change yet. It may still take effect.",
      };
    else return;
  }
  outcome.write = null;
}

function validate(batches: readonly AcknowledgementBatch[], allowsRenew: boolean): Rejection | null {
  let previousOffset = -1;
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    const invalid = (reason: string) =>
      invalidRequest(`The acknowledgement of offsets ${firstOffset} to ${lastOffset} ${reason}.`);
    if (firstOffset > lastOffset || firstOffset < previousOffset) return invalid("is not in ascending order");
    if (types.length !== 1 && types.length !== lastOffset - firstOffset + 1)
      return invalid(`has ${types.length} types; it needs one, or one per offset`);
    const unknown = types.find((type) => type < 0 || type > (allowsRenew ? RENEW : REJECT));
    if (unknown !== undefined)
      return invalid(
        unknown === RENEW ? "renews a lock, which requires IsRenewAck" : `has the unknown type ${unknown}`,
      );
    previousOffset = lastOffset;
  }
  return null;
}
