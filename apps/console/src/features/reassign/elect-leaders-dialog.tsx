import { type ElectionReply, nodeColumns } from "@vitrine/api";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useStore } from "zustand";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { useReadOnlyReason } from "../../clusters/read-only.tsx";
import { useQuorumReason } from "../../live/outage.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { liveStore } from "../../live/store.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { useAction } from "../../rest/use-action.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { CancelOrConfirm, Dialog } from "../../ui/dialog.tsx";
import { countOwn, hiddenLast } from "../topics/hidden-topics.ts";
import { LeaderChanges } from "./leader-changes.tsx";
import { electionCommand } from "./goal.ts";

/** The partitions that are not led by their preferred replica, in one topic or in all. */
export function useElectionPreview(topic?: string, refetchIntervalMs = 5_000) {
  const obstacles = [useDenial(ADMINISTRATOR), useReadOnlyReason(), usePointInTime()];
  const enabled = useBrokerIds().length > 0 && obstacles.every((obstacle) => obstacle === null);
  // These counts change when a broker rejoins an ISR or a leader moves.
  const loads = useStore(liveStore, ({ views }) =>
    Array.from(views.get("cluster")?.rows ?? [], ([id, { row }]) =>
      [id, nodeColumns.get(row, "leaders"), nodeColumns.get(row, "urp")].join(),
    )
      .toSorted()
      .join(),
  );
  return useQuery({
    enabled,
    queryKey: ["leaders-away", topic ?? null, loads],
    queryFn: () => http.electPreferredLeaders({ ...(topic === undefined ? {} : { topic }), dryRun: true }),
    staleTime: 0,
    gcTime: 0,
    placeholderData: keepPreviousData,
    refetchInterval: refetchIntervalMs,
  });
}

/** Previews and runs a preferred leader election. */
export function ElectLeadersDialog({ topic, onClose }: { topic?: string; onClose: () => void }) {
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  const elect = useAction({
    id: "leaders.elect",
    preview: {
      key: [topic],
      read: () => http.electPreferredLeaders({ ...(topic !== undefined && { topic }), dryRun: true }),
    },
    request: (http, { etag }) =>
      http.json<ElectionReply>("POST", "/elections", { query: { topic }, ...(etag && { ifMatch: etag }) }),
    done: (reply) => `Elected the preferred leader of ${countOwn(reply.elected, "partition")}`,
    onDone: onClose,
    refresh: ["leaders-away"],
  });
  const { elected = [], unavailable = [] } = elect.preview ?? {};
  const reason =
    useQuorumReason() ?? elect.blockedReason ?? (elected.length === 0 ? "No preferred leaders to elect." : null);
  return (
    <Dialog
      onClose={onClose}
      action={elect}
      width="wide"
      title={topic === undefined ? "Elect preferred leaders" : `Elect preferred leaders of ${topic}`}
      description="Moves leadership back to each partition's first replica. Clients see a brief pause; no data is copied."
      testId="elect-dialog"
      footer={
        <CancelOrConfirm
          onCancel={onClose}
          mutates
          disabledReason={reason}
          onClick={() => elect.run()}
          requires={ADMINISTRATOR}
          data-testid="elect-confirm"
        >
          Elect {elected.length === 0 ? "leaders" : countOwn(elected, "leader")}
        </CancelOrConfirm>
      }
    >
      <div className="flex flex-col gap-4">
        {unavailable.length > 0 && (
          <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="elect-unavailable">
            Skips {countOwn(unavailable, "partition")} whose preferred leader is out of sync or offline.
          </p>
        )}
        {elect.preview !== undefined && elected.length === 0 && unavailable.length === 0 && (
          <p className="text-sm text-ink-2">Every partition is led by its preferred leader.</p>
        )}
        {elected.length > 0 && <LeaderChanges changes={hiddenLast(elected, (change) => change.topic)} />}
        <CommandLine
          command={curl({ method: "POST", path: `/elections${topic === undefined ? "" : `?topic=${topic}`}` })}
          testId="elect-curl"
        />
        <CommandLine command={electionCommand(servers, topic, elected)} label="Kafka CLI" testId="elect-kafka" />
      </div>
    </Dialog>
  );
}
