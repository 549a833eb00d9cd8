/** Decides what happens to one group's offset for one partition at the target. Pure. */
import type { GroupNote } from "./note-format.ts";

export type GroupDecision =
  /** `note.offset` is the offset that the group must have. */
  | { readonly kind: "set"; readonly note: GroupNote }
  /** Consumers at the target have reached or passed the source's position. `note` lets a later run detect a reset. */
  | { readonly kind: "keep"; readonly note: GroupNote | null }
  /** The offset was moved back at the target. Moving it forward again would skip records that were to be replayed. */
  | { readonly kind: "rewound" };

/** Whether the offset at the target is one that the move committed, or kept and noted as `floor`. */
export const isFromMove = (current: number, note: GroupNote | undefined): note is GroupNote =>
  note !== undefined && (current === note.offset || current === note.previous);

/** `wanted`: the source's offset, translated. `current`: the target's offset, if it has one. */
export function decideGroupOffset(
  wanted: number,
  current: number | undefined,
  note: GroupNote | undefined,
): GroupDecision {
  if (current === undefined) return { kind: "set", note: { offset: wanted, previous: -1, floor: 0 } };
  const noted = Math.min(note?.offset ?? 0, note?.previous ?? 0);
  const floor = isFromMove(current, note) ? note.floor : current;
  if (!isFromMove(current, note)) {
    // Offset 0 cannot be moved back, and a note with floor 0 would pass it off as a commit of the move.
    if (current >= wanted)
      return { kind: "keep", note: current === 0 ? null : { offset: current, previous: current, floor } };
    if (current < noted) return { kind: "rewound" };
  }
  return { kind: "set", note: { offset: Math.max(wanted, floor), previous: current, floor } };
}
