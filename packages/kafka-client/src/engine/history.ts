/** Cluster history: earlier states of the metadata log. Record offsets, groups and rates are not included. */
import type { NodeId, Offset } from "@vitrine/core";
import type { BrokerInfo, TopicInfo } from "./metadata.ts";

/** A point in the cluster's history: the metadata log is applied up to `offset`, exclusive. */
export interface HistoryPoint {
  readonly offset: Offset;
  /** Wall clock of the controller that wrote the last record. */
  readonly timestampMs: number;
}

/** A period in which this process could reach no controller quorum. */
export interface QuorumLoss {
  /** The end of the committed metadata log during the period. */
  readonly offset: Offset;
  readonly fromMs: number;
  /** null while the period lasts. */
  readonly toMs: number | null;
}

/** `before` is undefined for a creation, and `after` for a deletion. */
export interface Changed<Info> {
  readonly before: Info | undefined;
  readonly after: Info | undefined;
}

/** A setting of one broker, or of all (`broker` is null); null: not set. */
export interface ChangedSetting {
  readonly broker: string | null;
  readonly name: string;
  readonly before: string | null;
  readonly after: string | null;
}

/** One step of the metadata log, and what it changed. */
export interface ClusterStep extends HistoryPoint {
  readonly epoch: number;
  /** -1: not known. */
  readonly controllerBefore: NodeId;
  readonly controllerId: NodeId;
  readonly brokers: readonly Changed<BrokerInfo>[];
  readonly topics: readonly Changed<TopicInfo>[];
  readonly settings: readonly ChangedSetting[];
}
