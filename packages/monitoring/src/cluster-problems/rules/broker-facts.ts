/** What the rules know about nodes and replicas, and how findings refer to a broker. */
import type { NodeFields, ProblemResource, ReplicaDamage } from "@vitrine/api";
import type { DiskFault } from "@vitrine/core";
import type { BrokerInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import { findingKey } from "./finding.ts";

export interface NodeFacts extends Pick<
  NodeFields,
  | "id"
  | "host"
  | "roles"
  | "state"
  | "state_since"
  | "disk_free"
  | "disk_used"
  | "certificate_expiry"
  | "stray_logs"
  | "forgotten_producers"
> {
  readonly fault_rules?: number | null;
  readonly superseding_voters?: readonly number[] | null;
  readonly refused_connections?: number | null;
  readonly certificate_rejected?: boolean | null;
  readonly open_files_max?: number | null;
  readonly untracked_fetches?: number | null;
  readonly diskFault: DiskFault | undefined;
  readonly fitness?: BrokerInfo["fitness"];
  /** Its reports do not reach the gateway. */
  readonly isSilent: boolean;
  /** It is cordoned and has no replicas. */
  readonly isDrained?: boolean;
}

export interface BrokerFacts {
  readonly nodes: readonly NodeFacts[];
  readonly hasQuorum: boolean;
  readonly isStarting: boolean;
  /** At least the topics with a partition that is offline or lacks in-sync replicas. */
  readonly degraded: readonly Pick<TopicInfo, "name" | "partitions" | "minInsyncReplicas">[];
  /** The replicas that reassignments are adding, by partition key. */
  readonly adding: ReadonlyMap<string, readonly number[]>;
  readonly damage: ReadonlyMap<string, readonly ReplicaDamage[]>;
  /** A topic keeps expired tombstones or transaction markers for the broker with this id. */
  readonly compactionHolds: readonly { readonly id: number; readonly topic: string }[];
  /** The keys of the partitions that a set-aside file keeps offline. */
  readonly setAside: ReadonlySet<string>;
  readonly gatewayCertificateExpiryMs: number | null;
  readonly gatewayRejectedCertificate?: boolean | undefined;
}

export const broker = (id: number): ProblemResource => ({ type: "broker", name: String(id) });
export const hasExited = ({ state }: NodeFacts) => state === "down" || state === "stopped";
export const unfitKey = (id: number) => findingKey("host-unfit", broker(id));
export const faultsOf = (id: number) => [
  findingKey("node-unavailable", broker(id)),
  findingKey("disk-fault", broker(id)),
  unfitKey(id),
];
