import { useQuery } from "@tanstack/react-query";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { plural } from "../../format/numbers.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { CancelOrConfirm, Dialog } from "../../ui/dialog.tsx";
import { LeaderChanges } from "./leader-changes.tsx";
import { electionCommand } from "./goal.ts";

/** The partitions that are not led by their preferred replica, in one topic or in all. */
export function useElectionPreview(topic?: string) {
  const enabled = useDenial(ADMINISTRATOR) === null;
  return useQuery({
    enabled,
    queryKey: ["leaders-away", topic ?? null],
    queryFn: () => http.electPreferredLeaders({ ...(topic === undefined ? {} : { topic }), dryRun: true }),
    staleTime: 0,
    refetchInterval: 5_000,
  });
}

/** Previews and runs a preferred leader election. */
export function ElectLeadersDialog({ topic, onClose }: { topic?: string; onClose: () => void }) {
  const servers = useBootstrapServers() || "127.0.0.1:9092";
  const preview = useElectionPreview(topic);
  const elected = preview.data?.elected ?? [];
  const unavailable = preview.data?.unavailable ?? [];
  const elect = useDialogMutation({
    refresh: ["leaders-away"],
    request: () => http.electPreferredLeaders({ ...(topic === undefined ? {} : { topic }), dryRun: false }),
    done: (reply) => `Elected the preferred leader of ${plural(reply.elected.length, "partition")}`,
    onDone: onClose,
  });
  const reason = elect.isPending
    ? "The election is in progress."
    : preview.isLoading
      ? "Checking the partitions."
      : elected.length === 0
        ? "No preferred leaders to elect."
        : null;
  return (
    <Dialog
      onClose={onClose}
      width="wide"
      title={topic === undefined ? "Elect preferred leaders" : `Elect preferred leaders of ${topic}`}
      description="Moves leadership back to each partition's first replica. Clients see a brief pause; no data is copied."
      testId="elect-dialog"
      footer={
        <CancelOrConfirm
          onCancel={onClose}
          mutates
          disabledReason={reason}
          onClick={() => elect.mutate()}
          requires={ADMINISTRATOR}
          data-testid="elect-confirm"
        >
          Elect {elected.length === 0 ? "leaders" : plural(elected.length, "leader")}
        </CancelOrConfirm>
      }
    >
      <div className="flex flex-col gap-4">
        {preview.isError && (
          <p role="alert" className="rounded-md bg-bad-soft px-3 py-2 text-sm">
            {explain(preview.error).text}
          </p>
        )}
        {unavailable.length > 0 && (
          <p className="rounded-md bg-warn-soft px-3 py-2.5 text-sm" data-testid="elect-unavailable">
            Skips {plural(unavailable.length, "partition")} whose preferred leader is out of sync or offline.
          </p>
        )}
        {preview.data !== undefined && elected.length === 0 && unavailable.length === 0 && (
          <p className="text-sm text-ink-2">Every partition is led by its preferred leader.</p>
        )}
        {elected.length > 0 && <LeaderChanges changes={elected} />}
        <CommandLine
          command={curl({ method: "POST", path: `/elections${topic === undefined ? "" : `?topic=${topic}`}` })}
          testId="elect-curl"
        />
        <CommandLine command={electionCommand(servers, topic, elected)} label="Kafka CLI" testId="elect-kafka" />
      </div>
    </Dialog>
  );
}
