/** What a cluster stores about a user who has been disabled or deleted. Other users have no state. */
export interface UserState {
  readonly status: "enabled" | "disabled" | "deleted";
  /** When the user was last disabled or deleted. Wall clock, and strictly increasing. */
  readonly revokedMs: number;
}

export type UserStates = (name: string) => UserState | undefined;

export function isBlocked(state: UserState | undefined): boolean {
  return state !== undefined && state.status !== "enabled";
}

/**
 * A login stores this number, and is valid while it is unchanged, so enabling a user revives no login. null: one of
 * the names is blocked, or was blocked after the presented JWT was issued.
 */
export function loginEpoch(
  stateOf: UserStates | undefined,
  names: readonly string[],
  issuedMs = Infinity,
): number | null {
  let epoch = 0;
  for (const name of names) {
    const state = stateOf?.(name);
    if (state === undefined) continue;
    if (isBlocked(state) || issuedMs <= state.revokedMs) return null;
    epoch += state.revokedMs;
  }
  return epoch;
}
