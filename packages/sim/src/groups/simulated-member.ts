import type { MemberIdentity } from "./group-requests.ts";
import type { CommittedNumbers, MemberWork } from "./member-work.ts";

export interface LifeOptions {
  readonly groupId: string;
  readonly topic: string;
  /** `group.instance.id`; null: a dynamic member. */
  readonly instanceId: string | null;
  readonly numbers: CommittedNumbers;
  /** It was given partitions that it did not have. */
  onAdded(partitions: readonly number[]): void;
}

/** One process that is a member of a group, whichever protocol it speaks. */
export interface MemberLife {
  readonly work: MemberWork;
  readonly identity: MemberIdentity | null;
  readonly coordinator: number;
  /** Finishes what it does, says so, and calls back when it has ended. */
  leave(onEnded: () => void): void;
  /** Without a word. */
  crash(): void;
}
