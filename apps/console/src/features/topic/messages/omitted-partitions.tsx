import { upperFirst } from "@vitrine/core";
import { Notice } from "../../../ui/notice.tsx";
import { useDelayedFlag } from "../../../ui/use-delayed-flag.ts";
import { electionMs } from "../../history/stops.ts";
import { useLeaderless } from "../partitions/leaderless.tsx";
import { partitionsText } from "./partitions-text.ts";

const none: readonly number[] = [];

/** The partitions without a leader, once that has lasted longer than an ordinary election. */
export function useUnavailablePartitions(topic: string): readonly number[] {
  const leaderless = useLeaderless(topic);
  return useDelayedFlag(leaderless.length > 0, electionMs) ? leaderless : none;
}

export function OmittedPartitions({ partitions }: { partitions: readonly number[] }) {
  if (partitions.length === 0) return null;
  const [has, its] = partitions.length === 1 ? ["has", "Its"] : ["have", "Their"];
  return (
    <Notice tone="warn" testId="tail-omitted">
      {upperFirst(partitionsText(partitions))} {has} no leader and cannot be read. {its} missing records are added when
      a leader is available.
    </Notice>
  );
}
