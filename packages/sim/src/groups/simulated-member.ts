import type { MemberIdentity } from "./group-requests.ts";
import type { CommittedNumbers, MemberWork } from "./member-work.ts";

export interface MemberOptions {
  readonly groupId: string;
  readonly topic: string;
  /** `group.instance.id`; null: a dynamic member. */
  readonly instanceId: string | null;
  readonly numbers: CommittedNumbers;
  /** Called with newly assigned partitions. */
  onAdded(partitions: readonly number[]): void;
}

/** One process that is a member of a group, whichever protocol it speaks. */
export interface SimulatedMember {
  readonly work: MemberWork;
  readonly identity: MemberIdentity | null;
  readonly coordinator: number;
  /** Finishes its work, leaves the group and calls back. */
  leave(onEnded: () => void): void;
  /** Stops without notifying the coordinator. */
  crash(): void;
}
