/** The coordinator's state for one member of a classic group. */
import { sameItems } from "@vitrine/core";
import type { Token } from "./coordinator-types.ts";

export interface MemberProtocol {
  readonly name: string;
  /** Opaque to the coordinator. */
  readonly metadata: Uint8Array;
}

export interface ClassicMember {
  readonly memberId: string;
  /** `group.instance.id`; null for a dynamic member. */
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly protocolType: string;
  rebalanceTimeoutMs: number;
  sessionTimeoutMs: number;
  /** In the member's order of preference. */
  protocols: readonly MemberProtocol[];
  assignment: Uint8Array;
  /** The member's parked JoinGroup request, which waits for the other members. */
  awaitingJoin: Token | null;
  /** The member's parked SyncGroup request, which waits for the leader's assignment. */
  awaitingSync: Token | null;
  /**
   * True until the first JoinGroup response. Until then the new member timeout applies instead of the session timeout.
   */
  isNew: boolean;
}

export const NO_ASSIGNMENT = new Uint8Array(0);

/** The member's subscription for a protocol; empty if it does not support the protocol. */
export function metadataFor(member: ClassicMember, protocolName: string | null): Uint8Array {
  return member.protocols.find(({ name }) => name === protocolName)?.metadata ?? NO_ASSIGNMENT;
}

/** The member's preferred protocol among the candidates; null if it supports none. */
export function voteOf(member: ClassicMember, candidates: ReadonlySet<string>): string | null {
  return member.protocols.find(({ name }) => candidates.has(name))?.name ?? null;
}

/** Compares the protocols' names, metadata and order. */
export function hasSameProtocols(member: ClassicMember, protocols: readonly MemberProtocol[]): boolean {
  return (
    member.protocols.length === protocols.length &&
    member.protocols.every(({ name, metadata }, at) => {
      const other = protocols[at]!;
      return name === other.name && sameItems(metadata, other.metadata);
    })
  );
}
