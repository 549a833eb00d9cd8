/** What a principal may see of the state that this process caches. The broker authorizes requests itself. */
import type { Principal } from "@vitrine/core";

/** "transaction" is named by its transactional id. */
export type ResourceType = "topic" | "group" | "transaction";

export interface Visibility {
  /** Called once per row of a list or view, so it must be cheap. */
  canSee(type: ResourceType, name: string): boolean;
}

/**
 * Returns undefined for a principal that sees everything, which skips all filtering. Subscribers with the same
 * `Visibility` object share their live frames.
 */
export type VisibilityPolicy = (principal: Principal) => Visibility | undefined;
