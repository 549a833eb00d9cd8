import { useClusterInfo } from "../live/selectors.ts";

/** Why an action that changes the metadata cannot work now; null while the controllers have a quorum. */
export function useNoQuorumReason(): string | null {
  const hasQuorum = useClusterInfo()?.quorum.has !== false;
  return hasQuorum ? null : "No controller quorum: metadata cannot change until a majority is back.";
}
