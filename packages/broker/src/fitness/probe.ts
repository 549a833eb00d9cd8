/** The probe that each node sends to every other node: a DescribeCluster request with a private tag. */
import type { NodeId, Uuid } from "@vitrine/core";
import { FITNESS_TAG, tagJson } from "@vitrine/protocol/types";

export interface Probe {
  readonly nodeId: NodeId;
  /** Identifies the process. Two processes on copies of one directory differ only in this. */
  readonly incarnationId: Uuid;
  readonly wallMs: number;
}

/** The probe in the body of a DescribeCluster request; null for an ordinary one. */
export function probeIn(body: unknown): Probe | null {
  return tagJson(body as object, FITNESS_TAG) as Probe | null;
}

/**
 * Which process a node finds when it connects to the address of the one that probes it. It has no address for an
 * "unknown-node", one that is neither a voter nor registered in its metadata, and so cannot vouch for it or against it.
 */
export type Sighting = "this-process" | "another-process" | "no-response" | "unknown-node";

export interface ProbeResponse extends Probe {
  readonly atSenderAddress: Sighting;
}

/** One reading of a node's two clocks. */
export interface Instant {
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  readonly wallMs: number;
}
