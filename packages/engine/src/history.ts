/** The cluster as it was: what the metadata log tells of earlier moments. Offsets of records, groups and rates are not in it. */
import type { NodeId, Offset } from "@vitrine/core";
import type { BrokerInfo, Engine, TopicInfo } from "./engine.ts";

/** A moment of the cluster: all of the metadata log below `offset` is applied. */
export interface ClusterMoment {
  readonly offset: Offset;
  /** Wall clock of the controller that wrote the last record. */
  readonly timestampMs: number;
}

/** The metadata of one moment. Requests are not sent anywhere; DescribeConfigs is answered from it. */
export interface PastCluster extends ClusterMoment {
  readonly engine: Engine;
  /** null: unknown. Unless it is true, `timestampMs` is the requested time and the metadata the last committed. */
  readonly hasQuorum: boolean | null;
}

/** A period in which this process could reach no controller quorum. */
export interface QuorumLoss {
  /** End of the committed metadata log meanwhile. */
  readonly offset: Offset;
  readonly fromMs: number;
  /** null: it still lasts. */
  readonly toMs: number | null;
}

/** undefined before: it came; undefined after: it went. */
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
export interface ClusterStep extends ClusterMoment {
  readonly epoch: number;
  /** -1: not known. */
  readonly controllerBefore: NodeId;
  readonly controllerId: NodeId;
  readonly brokers: readonly Changed<BrokerInfo>[];
  readonly topics: readonly Changed<TopicInfo>[];
  readonly settings: readonly ChangedSetting[];
}

export interface ClusterHistory {
  /** The first moment that is known; null: none yet. */
  first(): ClusterMoment | null;
  last(): ClusterMoment | null;
  /** The cluster when the metadata log ended there, or at the last record before; null: before the first moment. */
  atOffset(offset: number): PastCluster | null;
  atTime(timestampMs: number): PastCluster | null;
  /** Oldest first. */
  quorumLosses(): readonly QuorumLoss[];
  /** The last `limit` steps that end below `before`, oldest first; also those that changed nothing that is told here. */
  steps(before: number, limit: number): readonly ClusterStep[];
}
