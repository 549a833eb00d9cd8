/** Object keys as Confluent's connector forms them: `topics/orders/partition=0/orders+0+0000000000.json` (IO82). */
import type { TopicOffset } from "@vitrine/connect/plugin";
import type { S3Config } from "./s3-settings.ts";

const KEY_BYTES_MAX = 1_024;
/** Beyond the topic name: partition, offset, topic id and extension. */
const NAME_BYTES = 80;

/** `topic` is the name after routing transforms. Ends with the delimiter. */
export function prefixOf(config: S3Config, topic: string, folder = ""): string {
  const delimiter = config["directory.delim"];
  return [config["topics.dir"], topic, folder].filter((part) => part !== "").join(delimiter) + delimiter;
}

/** Throws if a record's routed topic or folder cannot be part of a key. */
export function checkPrefix(prefix: string, originalTopic: string): void {
  if (/(?:^|\/)\.\.\//.test(prefix) || !prefix.isWellFormed())
    throw new Error(`${JSON.stringify(prefix.slice(0, 200))} is not a valid object prefix`);
  if (Buffer.byteLength(prefix) + originalTopic.length + NAME_BYTES > KEY_BYTES_MAX)
    throw new Error(`the object key ${prefix.slice(0, 200)}... would be longer than ${KEY_BYTES_MAX} bytes`);
}

/** Named after where the first record was read, which stays unique when several topics are routed into one. */
export function objectName(config: S3Config, { topic, partition, offset }: TopicOffset, ...more: string[]): string {
  const padded = String(offset).padStart(config["filename.offset.zero.pad.width"], "0");
  return [topic, partition, padded, ...more].join(config["file.delim"]);
}
