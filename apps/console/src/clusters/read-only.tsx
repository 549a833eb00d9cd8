/**
 * Shows that the cluster is attached with `--read-only`. The server enforces the mode; the console only reflects it.
 */
import { Lock } from "lucide-react";
import { useEffect } from "react";
import { useStore } from "zustand";
import { createStore } from "zustand/vanilla";
import { Tag } from "../ui/status.tsx";
import { isCurrentCluster, useClusters } from "./use-clusters.ts";

const REASON = "This cluster is attached with --read-only, so it cannot be changed here.";

/** A store, so that hundreds of buttons do not each observe the query. */
const readOnlyStore = createStore(() => false);

/** Why the cluster cannot be changed; null if it is writable. */
export function useReadOnlyReason(): string | null {
  return useStore(readOnlyStore) ? REASON : null;
}

export function ReadOnlyBadge() {
  const isReadOnly = useClusters().find(isCurrentCluster)?.read_only === true;
  useEffect(() => readOnlyStore.setState(isReadOnly, true), [isReadOnly]);
  if (!isReadOnly) return null;
  return (
    <span title={REASON} className="shrink-0">
      <Tag tone="note" testId="read-only">
        <Lock aria-hidden size={11} />
        Read-only
      </Tag>
    </span>
  );
}
