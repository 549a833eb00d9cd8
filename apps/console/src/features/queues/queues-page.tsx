import { ListTodo } from "lucide-react";
import { useMemo } from "react";
import { useIsRestricted } from "../../access/use-access.ts";
import { plural, shownOf } from "../../format/numbers.ts";
import { curl } from "../../rest/curl.ts";
import { Page } from "../../shell/page.tsx";
import { CreateButton } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { FilterBar, FilterSearch } from "../../ui/filter-bar.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { PolledContent } from "../../ui/polled-content.tsx";
import { useCreateQueueRequirement } from "./queue-access.ts";
import { queuePath, useQueueList } from "./queue-http.ts";
import { OffsetCountsNote } from "./job-counts.tsx";
import { QueueTable } from "./queue-table.tsx";
import { CreateQueueDialog } from "./settings-dialogs.tsx";
import { WorkerCommands } from "./worker-commands.tsx";

/** The list of queues. The filter and sort order are in the URL. */
export function QueuesPage() {
  const [search, change] = useViewState();
  const polled = useQueueList();
  const requires = useCreateQueueRequirement(null);
  const all = polled.last?.data.data;
  const text = search["q"] ?? "";
  const shown = useMemo(() => {
    const matches = (name: string) => name.toLowerCase().includes(text.trim().toLowerCase());
    return (all ?? []).filter(({ queue, topics }) => [queue, ...topics].some(matches));
  }, [all, text]);
  return (
    <Page
      title="Queues"
      meta={all && <span data-testid="queue-count">{shownOf(shown.length, all.length, "queue")}</span>}
      actions={
        <CreateButton
          requires={requires}
          onClick={() => change({ create: "1" })}
          needsQuorum
          data-testid="create-queue"
        >
          Create queue
        </CreateButton>
      }
    >
      <FilterBar clears={["q"]}>
        <FilterSearch label="Queue or topic contains" param="q" testId="queue-search" />
      </FilterBar>
      <PolledContent polled={polled} testId="queues-error">
        {({ data, next, isPartial }) => (
          <>
            {isPartial && (
              <Notice tone="warn" testId="queues-partial">
                A group coordinator is unavailable, so queues may be missing from this list.
              </Notice>
            )}
            {next !== null && (
              <Notice tone="quiet">
                Only the first {plural(data.length, "queue")} by name are listed and filtered. GET /queues lists all.
              </Notice>
            )}
            {(data.length > 0 || !isPartial) && (
              <Panel flush>
                {data.length === 0 ? <NoQueues /> : <QueueTable queues={shown} />}
                {data.length > 0 && <OffsetCountsNote />}
              </Panel>
            )}
          </>
        )}
      </PolledContent>
      {search["create"] === "1" && (
        <CreateQueueDialog existing={all ?? []} onClose={() => change({ create: undefined })} />
      )}
    </Page>
  );
}

function NoQueues() {
  const isRestricted = useIsRestricted();
  return (
    <EmptyState
      icon={ListTodo}
      title={`No queues ${isRestricted ? "that you can access" : "yet"}`}
      testId="no-queues"
      action={
        <div className="mt-2 flex w-full flex-col gap-3 text-left">
          <CommandLine
            label="Create a queue and its topic"
            command={curl({ method: "PUT", path: queuePath("emails") })}
            testId="queue-curl-create"
          />
          <WorkerCommands queue="emails" topic="emails" />
        </div>
      }
    >
      A queue delivers each record of a topic to one worker at a time, and retries those that fail. It is a Kafka share
      group, so the groups of share consumers appear here too.
    </EmptyState>
  );
}
