/** Decides what happens to one group's offset for one partition at the target. Pure. */
import type { GroupCheckpoint } from "./checkpoint-format.ts";

export type GroupDecision =
  /** `checkpoint.offset` is the offset that the group must have. */
  | { readonly kind: "set"; readonly checkpoint: GroupCheckpoint }
  /**
   * Consumers at the target have reached or passed the source's position. `checkpoint` lets a later run detect a reset.
   */
  | { readonly kind: "keep"; readonly checkpoint: GroupCheckpoint | null }
  /** The offset was moved back at the target. Moving it forward again would skip records that were to be replayed. */
  | { readonly kind: "rewound" };

/** Whether the target's offset is one that the move committed, or left unchanged and recorded as `floor`. */
export const isFromMove = (current: number, checkpoint: GroupCheckpoint | undefined): checkpoint is GroupCheckpoint =>
  checkpoint !== undefined && (current === checkpoint.offset || current === checkpoint.previous);

/** `wanted`: the source's offset, translated. `current`: the target's offset, if it has one. */
export function decideGroupOffset(
  wanted: number,
  current: number | undefined,
  checkpoint: GroupCheckpoint | undefined,
): GroupDecision {
  if (current === undefined) return { kind: "set", checkpoint: { offset: wanted, previous: -1, floor: 0 } };
  const stored = Math.min(checkpoint?.offset ?? 0, checkpoint?.previous ?? 0);
  const floor = isFromMove(current, checkpoint) ? checkpoint.floor : current;
  if (!isFromMove(current, checkpoint)) {
    // Offset 0 cannot be rewound, and a checkpoint with floor 0 would make it look like a commit of the move.
    if (current >= wanted)
      return { kind: "keep", checkpoint: current === 0 ? null : { offset: current, previous: current, floor } };
    if (current < stored) return { kind: "rewound" };
  }
  return { kind: "set", checkpoint: { offset: Math.max(wanted, floor), previous: current, floor } };
}
