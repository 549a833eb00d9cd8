/** What a principal may see of the state that this process caches. The broker authorizes requests itself. */
import type { Action, ActionChange, ActionType } from "@vitrine/core";

/**
 * "transaction" is named by its transactional id. "records" is what only a consumer of the topic learns, such as
 * timestamps and producers.
 */
export type ResourceType = "topic" | "topic-config" | "records" | "group" | "group-config" | "transaction" | "subject";

/** A change of permissions yields a new object. Subscribers with the same object share their live frames. */
export interface Visibility {
  /** Called once per row of a list or view, so it must be cheap. */
  canSee(type: ResourceType, name: string): boolean;
  /** Processes, clients, users, and totals that include hidden topics. */
  readonly seesCluster: boolean;
  /** Broker configs and quotas. */
  readonly seesClusterConfig: boolean;
}

/** Returns the current visibility, or undefined for a caller that sees everything, which skips all filtering. */
export type VisibilitySource = () => Visibility | undefined;

const HIDDEN_PRINCIPAL = "(hidden)";

/** The audit log as `viewer` (`User:alice`) may see it. */
export function visibleActions(visibility: Visibility, viewer: string, actions: readonly Action[]): Action[] {
  return actions.flatMap((action) => {
    const changes = action.changes.filter((change) => isChangeVisible(visibility, action.type, change));
    if (changes.length === 0) return [];
    if (visibility.seesCluster) return [{ ...action, changes }];
    // The visitors of a page share one user, so even the viewer's own entries do not show an address.
    const principal = action.by.principal === viewer ? viewer : HIDDEN_PRINCIPAL;
    return [{ ...action, changes, more: 0, by: { principal, via: action.by.via, address: null, software: null } }];
  });
}

function isChangeVisible(visibility: Visibility, type: ActionType, change: ActionChange): boolean {
  const { of, name, field } = change;
  if (change.topic !== undefined && !visibility.canSee("topic", change.topic)) return false;
  switch (of) {
    case "topic": {
      // A topic's creation and deletion list its configs too. Unlike the other fields, their names have no spaces.
      const isConfig = field !== "partitions" && !field.includes(" ");
      return visibility.canSee("topic", name) && (!isConfig || visibility.canSee("topic-config", name));
    }
    case "group": {
      // The change of a committed offset or a start offset names its topic only in the field.
      const topic = (/^(?:start )?offset of (.+)-\d+$/.exec(field) ?? /^start offsets of (.+)$/.exec(field))?.[1];
      if (topic !== undefined && !visibility.canSee("topic", topic)) return false;
      return visibility.canSee("group", name) && (type !== "alter-configs" || visibility.canSee("group-config", name));
    }
    case "transaction":
    case "subject":
      return visibility.canSee(of, name);
    default: {
      const isConfig = type === "alter-configs" || type === "alter-client-quotas";
      return visibility.seesCluster && (!isConfig || visibility.seesClusterConfig);
    }
  }
}
