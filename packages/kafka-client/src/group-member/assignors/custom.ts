/** An assignor that the application supplies (GM25). It is cooperative, and exchanges its own user data. */
import type { TopicPartition } from "@vitrine/core";
import type { AssignorMember } from "./assignor.ts";

export interface CustomMember extends AssignorMember {
  /** Null if the member sent none, or its subscription is malformed. */
  readonly userData: Uint8Array | null;
}

export interface CustomAssignment {
  readonly partitions: readonly TopicPartition[];
  readonly userData: Uint8Array;
}

/** Its methods run inside the member's state machine, so they must not throw. */
export interface CustomAssignor {
  /** The protocol name in JoinGroup. */
  readonly name: string;
  /** Called for every JoinGroup request. */
  userData(): Uint8Array;
  /** Called on the leader. Returns assignments by member id, and must withhold what another member still owns. */
  assign(members: readonly CustomMember[]): ReadonlyMap<string, CustomAssignment>;
}
