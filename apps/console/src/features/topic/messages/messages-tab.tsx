import { CircleX } from "lucide-react";
import { Fragment, useEffect, useEffectEvent, useState } from "react";
import { explain } from "../../../rest/problem-error.ts";
import { Button } from "../../../ui/button.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { Checkbox } from "../../../ui/field.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { BlockingTransactions, useBlockedPartitions } from "../partitions/blocking-transactions.tsx";
import { CompactionNote, TopicDeletionNote, useTopicGeneration } from "./deleted-records.tsx";
import { GroupStartNote } from "./group-start-note.tsx";
import { MessagesToolbar, useTypedFilter } from "./messages-toolbar.tsx";
import { OmittedPartitions } from "./omitted-partitions.tsx";
import { SearchResults } from "./search-results.tsx";
import { TailPanel } from "./tail-panel.tsx";
import type { GroupStartState } from "./use-group-start.ts";
import { type MessageQuery, useMessageQuery } from "./use-message-query.ts";
import { useTail } from "./use-tail.ts";
import { useTailList } from "./use-tail-list.ts";

interface TopicProps {
  topic: string;
  partitions: number;
}

/**
 * A topic's records: history page by page and then live, search results, or the latest record per key. What is read
 * and how it is shown is in the URL.
 *
 * A recreated topic reuses the offsets of the old one. Everything that holds records or offsets therefore starts over,
 * and the open record is closed, because its position would now name another record.
 */
export function MessagesTab({ topic, partitions }: TopicProps) {
  const { generation, deletion, reportListed } = useTopicGeneration(topic);
  const [, change] = useViewState();
  const [readings, setReadings] = useState(1);
  const closeRecord = useEffectEvent(() => change({ record: undefined }));
  const isGone = deletion?.isRecreated === false;
  useEffect(() => {
    if (generation > 0 || isGone) closeRecord();
  }, [generation, isGone]);
  return (
    <div className="flex flex-col gap-3">
      {deletion !== null && <TopicDeletionNote deletion={deletion} />}
      {!isGone && (
        <Fragment key={`${generation} ${readings}`}>
          <CompactionNote topic={topic} onReadAgain={() => setReadings(readings + 1)} />
          <Messages topic={topic} partitions={partitions} onListed={reportListed} />
        </Fragment>
      )}
    </div>
  );
}

function Messages({ topic, partitions, onListed }: TopicProps & { onListed: (count: number) => void }) {
  const query = useMessageQuery(topic, partitions);
  const filter = useTypedFilter();
  const tail = useTail(query);
  // Kept here, so that a paused list is still paused after a search.
  const list = useTailList(topic, tail);
  const blocked = useBlockedPartitions(topic, query.range.partition);
  const held = query.range.isolation === "committed" ? blocked : [];
  return (
    <>
      <MessagesToolbar query={query} filter={filter} />
      <RangeNotes query={query} />
      {!query.isSearch && <OmittedPartitions partitions={tail.omitted} />}
      <BlockingTransactions held={held} />
      <Gaps gaps={tail.state.gaps} />
      {query.groupStart.error !== null ? (
        <GroupStartFailure groupStart={query.groupStart} />
      ) : query.isSearch && query.hasStart ? (
        <SearchResults query={query} typedFilter={filter.applied} onListed={onListed} />
      ) : (
        <TailPanel
          query={query}
          tail={tail}
          list={list}
          isBlocked={held.length > 0}
          filter={filter.applied}
          onListed={onListed}
        />
      )}
    </>
  );
}

/** What the chosen range includes, where the controls do not show it. */
function RangeNotes({ query: { topic, range, groupStart } }: { query: MessageQuery }) {
  const [, change] = useViewState();
  return (
    <>
      {range.fromGroup !== undefined && (
        <GroupStartNote topic={topic} group={range.fromGroup.group} partition={range.partition} state={groupStart} />
      )}
      {range.untilMs !== undefined && (
        <Checkbox
          label="Find late records: read each partition to its end, which takes longer"
          value={range.skipsLate !== true}
          onChange={(findsLate) => change({ late: findsLate ? undefined : "skip" })}
          testId="tail-late"
        />
      )}
      {range.isolation === "uncommitted" && (
        <p className="text-xs text-ink-2" data-testid="tail-uncommitted">
          Includes the records of open and aborted transactions, which read_committed consumers do not receive.
        </p>
      )}
    </>
  );
}

function Gaps({ gaps }: { gaps: readonly string[] }) {
  if (gaps.length === 0) return null;
  return (
    <ul className="rounded-md bg-warn-soft px-3 py-2 text-xs text-ink" data-testid="tail-gaps">
      {gaps.slice(-3).map((gap, at) => (
        <li key={`${at}-${gap}`}>{gap}</li>
      ))}
    </ul>
  );
}

function GroupStartFailure({ groupStart: { error, refresh } }: { groupStart: GroupStartState }) {
  const { title, text } = explain(error);
  return (
    <Panel flush>
      <EmptyState icon={CircleX} title={title} testId="tail-problem" action={<Button onClick={refresh}>Retry</Button>}>
        {text}
      </EmptyState>
    </Panel>
  );
}
