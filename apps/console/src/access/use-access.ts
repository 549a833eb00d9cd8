import type { SessionUser } from "@vitrine/api";
import { useMemo } from "react";
import { useStore } from "zustand";
import { useIsAttached } from "../clusters/use-clusters.ts";
import { type Allows, denialReason, onTopicOrCluster, type Requirement } from "./permission.ts";
import { sessionStore } from "./session.ts";

/** Why the user may not do something, such as "Requires WRITE on topic orders."; null if they may. */
export function useDenial(requirement: Requirement | undefined): string | null {
  return useStore(sessionStore, ({ allows }) => denialReason(allows, requirement));
}

/** For checking many resources at once. Its identity changes with the user's permissions. */
export function useAllows(): Allows {
  return useStore(sessionStore, ({ allows }) => allows);
}

/** null on a cluster without security. */
export function useUser(): SessionUser | null {
  return useStore(sessionStore, ({ security }) => security?.user ?? null);
}

export function useHasSso(): boolean {
  return useStore(sessionStore, ({ security }) => security?.sign_in.includes("oidc") === true);
}

/** Whether ACLs may hide resources from the user, so that an empty list does not mean that none exist. */
export function useIsRestricted(): boolean {
  return useStore(sessionStore, ({ security }) => security !== null && security.user?.super_user !== true);
}

/** Whether this browser may control processes; true until the gateway reports otherwise. */
export function useMayControl(): boolean {
  return useStore(sessionStore, ({ control }) => control);
}

/** Whether this browser has not signed in to a cluster without security. */
export function useIsGuest(): boolean {
  return useStore(sessionStore, ({ control, security }) => !control && security === null);
}

/**
 * What creating a topic requires; `topic` is null until it has a name. An attached cluster reports permissions only
 * for topics that exist, so there the request itself is the check.
 */
export function useCreateTopicRequirement(topic: string | null): Requirement | undefined {
  const isAttached = useIsAttached();
  return useMemo(() => (isAttached ? undefined : onTopicOrCluster("CREATE", topic)), [isAttached, topic]);
}
