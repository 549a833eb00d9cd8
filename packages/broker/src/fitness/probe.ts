/** The probe that each node sends to every other node: a DescribeCluster request with a private tag. */
import { INTERNAL_OPERATIONS, payloadOf, type Probe } from "@vitrine/protocol/types";

/** The probe in the body of a DescribeCluster request; null for an ordinary one. */
export function probeIn(body: unknown): Probe | null {
  return payloadOf(body as object, INTERNAL_OPERATIONS.probeFitness);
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
