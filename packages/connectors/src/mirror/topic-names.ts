/** MirrorMaker's topic naming: `orders` of the cluster `west` is `west.orders` in every other cluster. */
import { matcher } from "../name-patterns.ts";
import type { TopicFilter } from "./selection-settings.ts";

export interface MirrorNames {
  readonly source: string;
  readonly target: string;
  /** IdentityReplicationPolicy: topics keep their names. */
  readonly keepsNames: boolean;
  /** Between the alias and the name; by default a dot. */
  readonly separator?: string;
  /** The separator in the names of internal topics. */
  readonly internalSeparator?: string;
}

export function remoteTopic(topic: string, { source, keepsNames, separator = "." }: MirrorNames): string {
  // Heartbeat topics are always prefixed, so that the name shows the replication path.
  return keepsNames && topic !== HEARTBEATS ? topic : source + separator + topic;
}

export const HEARTBEATS = "heartbeats";
export const checkpointsTopic = ({ source, internalSeparator = "." }: MirrorNames) =>
  [source, "checkpoints", "internal"].join(internalSeparator);
export const offsetSyncsTopic = ({ source, internalSeparator = "." }: MirrorNames) =>
  ["mm2-offset-syncs", source, "internal"].join(internalSeparator);

/** Detects topics that originated in the target cluster, to prevent replication cycles. */
export function isFromTarget(topic: string, { target, keepsNames, separator = "." }: MirrorNames): boolean {
  return !keepsNames && topic.split(separator).slice(0, -1).includes(target);
}

/** Selects the source topics that are copied. `topics.blacklist` is the older name of `topics.exclude`. */
export function topicChooser(config: TopicFilter, names: MirrorNames): (topic: string) => boolean {
  const isWanted = chooser(config.topics, config["topics.blacklist"] ?? config["topics.exclude"]);
  const internal = `${names.internalSeparator ?? "."}internal`;
  const isOwn = (topic: string) => topic.endsWith(internal) && /^mm2|checkpoints.internal$/.test(topic);
  return (topic) =>
    (isWanted(topic) || (topic === HEARTBEATS && config["heartbeats.replication.enabled"])) &&
    !isOwn(topic) &&
    !isFromTarget(topic, names);
}

/** Whether a whole name matches one of the expressions, and none of the others. */
export function chooser(wanted: readonly string[], unwanted: readonly string[]): (name: string) => boolean {
  const [isWanted, isUnwanted] = [matcher(wanted), matcher(unwanted)];
  return (name) => isWanted(name) && !isUnwanted(name);
}
