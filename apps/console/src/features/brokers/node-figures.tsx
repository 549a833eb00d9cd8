/** The figures that a node's card and its page share. */
import { isUnavailable, type NodeFields } from "@vitrine/api";
import { formatAge, formatDuration } from "../../format/time.ts";
import { useClusterInfo, useNodeAge, useServerSecond } from "../../live/selectors.ts";

/** After this long without a report, a node's figures are no longer current. */
const SILENT_AFTER_MS = 3_000;

export const hasNoProcess = ({ state }: NodeFields): boolean => state === "down" || state === "stopped";

/** A broker's partitions without those of internal topics, which would dwarf them. */
export function useOwnLoad(node: NodeFields): Record<"leaders" | "replicas" | "urp", number> {
  const internal = useClusterInfo()?.internal_load?.find(({ id }) => id === node.id);
  const own = (count: "leaders" | "replicas" | "urp") => Math.max(0, node[count] - (internal?.[count] ?? 0));
  // Without a quorum, the metadata still names a failed broker as a leader. Its partitions are counted as offline.
  return { leaders: isUnavailable(node.state) ? 0 : own("leaders"), replicas: own("replicas"), urp: own("urp") };
}

export function StateDuration({ node: { state_since: since } }: { node: NodeFields }) {
  const nowMs = useServerSecond();
  return since === null ? null : <>for {formatDuration(Math.max(0, nowMs - since))}</>;
}

/** Time since the gateway's last contact with the node. With `onlyIfSilent`, a node that reports shows nothing. */
export function LastSeen({ node, testId, onlyIfSilent }: { node: number; testId: string; onlyIfSilent?: boolean }) {
  const ageMs = useNodeAge(node);
  const isSilent = ageMs !== null && ageMs > SILENT_AFTER_MS;
  if (onlyIfSilent === true && !isSilent) return null;
  return (
    <span data-testid={testId} className={isSilent ? "font-medium text-bad" : ""}>
      {ageMs === null ? "not seen yet" : `last seen ${formatAge(ageMs)} ago`}
    </span>
  );
}
