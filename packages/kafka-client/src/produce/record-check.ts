/**
 * Validates each record against the topic's configuration before it is sent, because a leader rejects the whole batch
 * for one invalid record. Checks that depend on the leader's defaults or clock are left to the leader; `RecordQueue`
 * then resends the valid records.
 */
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { type Failure, failureOf } from "../failure.ts";
import type { NewRecord } from "./new-record.ts";

type RecordCheck = (record: NewRecord) => Failure | null;

/** A topic's description is replaced when its config changes. */
const checks = new WeakMap<TopicInfo, RecordCheck>();

/** The check fails a record that has no key although the topic is compacted, or that fits no batch of the topic. */
export function recordCheck(topic: TopicInfo): RecordCheck {
  let check = checks.get(topic);
  if (check === undefined) checks.set(topic, (check = newCheck(topic)));
  return check;
}

function newCheck({ name, config }: TopicInfo): RecordCheck {
  const needsKey = /\bcompact\b/.test(config.get("cleanup.policy") ?? "");
  const bytesMax = Number(config.get("max.message.bytes") ?? Infinity);
  return ({ key, value }) => {
    if (needsKey && key === null)
      return failureOf("INVALID_RECORD", `${name} is a compacted topic, so every record needs a key`, {
        topic: name,
        reason: { kind: "no-key" },
      });
    const bytes = (key?.length ?? 0) + (value?.length ?? 0);
    if (bytes <= bytesMax) return null;
    return failureOf(
      "MESSAGE_TOO_LARGE",
      `the record has ${bytes} bytes, but max.message.bytes of ${name} limits a batch to ${bytesMax}`,
      { topic: name, maxMessageBytes: bytesMax },
    );
  };
}
