import type { TopicFields } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { ChevronDown, Table2 } from "lucide-react";
import { type FormEvent, useEffect, useRef, useState } from "react";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useLiveView } from "../../live/selectors.ts";
import { setPreferences, usePreference } from "../../prefs/preferences.ts";
import { Button } from "../../ui/button.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { PracticeBar, SinglePartitionHint } from "../practice/practice-bar.tsx";
import { usePractice } from "../practice/use-practice.ts";
import { PartitionTable } from "../topic/partitions/partition-table.tsx";
import { EXPANDED_MAX, expandedPartitions } from "./partition-choice.ts";
import { PartitionLines } from "./partition-lines.tsx";
import { PartitionPictures } from "./partition-pictures.tsx";

/** A topic's partitions as pictures or as a table, never both, with the controls that try things on them. */
export function PartitionView({ topic }: { topic: TopicFields }) {
  const { name } = topic;
  const [search, change] = useViewState();
  const practice = usePractice(name);
  const isHistorical = usePointInTime() !== null;
  // The drawer of a partition belongs to the table, and has the table's figures.
  const isTable =
    !usePreference("drawsLog") || isHistorical || search["as"] === "table" || search["partition"] !== undefined;
  useLiveView(`topic:${name}`);
  // The record drawer's "All with this key" starts a search, whose results are on the Messages tab.
  const isSearching = search["find"] !== undefined;
  useEffect(() => {
    if (isSearching) change({ tab: "messages" });
  }, [isSearching, change]);

  const pictures = useRef<HTMLDivElement>(null);
  const hasLines = topic.partitions > EXPANDED_MAX;
  const expanded = expandedPartitions(search, topic.partitions);
  const setExpanded = (partitions: readonly number[]) => change({ open: partitions.join() || "none" });
  const expand = (partition: number) => {
    setExpanded([partition, ...expanded.filter((other) => other !== partition)].slice(0, EXPANDED_MAX));
    // The line that had the focus is replaced by a picture, above the other lines.
    pictures.current?.focus({ preventScroll: true });
    pictures.current?.scrollIntoView({ block: "nearest" });
  };
  const toggleTable = () => {
    setPreferences({ drawsLog: isTable });
    change({ as: isTable ? undefined : "table", partition: undefined });
  };
  const titleOf = (partition: number) => (
    <span className="flex items-center">
      {hasLines && (
        <Button
          size="small"
          tone="ghost"
          className="-ml-1.5"
          icon={<ChevronDown aria-hidden size={14} />}
          aria-label={`Collapse partition ${partition}`}
          onClick={() => setExpanded(expanded.filter((other) => other !== partition))}
          data-testid="log-collapse"
        />
      )}
      <Link
        from="/c/$id"
        to="/c/$id/topics/$topic/p/$partition"
        params={{ topic: name, partition: String(partition) }}
        className="leading-6 hover:underline"
        data-testid="log-details"
      >
        Partition {partition}
      </Link>
    </span>
  );
  const switches = (
    <>
      {hasLines && !isTable && <PartitionFinder partitionCount={topic.partitions} onFind={expand} />}
      <Button
        size="small"
        icon={<Table2 aria-hidden size={13} />}
        aria-pressed={isTable}
        onClick={toggleTable}
        className="aria-pressed:bg-selected"
        data-testid="log-toggle"
      >
        Table view
      </Button>
    </>
  );
  return (
    <Panel flush testId="log">
      <h2 className="sr-only">Partitions</h2>
      {isHistorical ? (
        <p data-testid="log-unavailable" className="border-b border-line px-4 py-2 text-xs text-ink-3">
          The logs are drawn only in the live view.
        </p>
      ) : (
        <PracticeBar topic={topic} practice={practice} aside={switches} />
      )}
      {isTable ? (
        <PartitionTable topic={name} />
      ) : (
        <>
          <div ref={pictures} tabIndex={-1} className="mx-4 outline-none">
            {expanded.length > 0 && (
              <PartitionPictures
                topic={name}
                partitions={expanded}
                titleOf={titleOf}
                controls={["trace", "break"]}
                practice={practice.names}
                written={practice.written}
              />
            )}
          </div>
          <SinglePartitionHint topic={topic} practice={practice} />
          {hasLines && <PartitionLines topic={name} expanded={expanded} onExpand={expand} />}
        </>
      )}
    </Panel>
  );
}

function PartitionFinder({ partitionCount, onFind }: { partitionCount: number; onFind: (partition: number) => void }) {
  const [text, setText] = useState("");
  const submit = (event: FormEvent) => {
    event.preventDefault();
    onFind(Number(text));
    setText("");
  };
  return (
    <form onSubmit={submit}>
      <input
        type="number"
        required
        min={0}
        max={partitionCount - 1}
        value={text}
        onChange={({ target }) => setText(target.value)}
        aria-label="Expand the partition with this number"
        placeholder="Go to partition"
        className="field h-6 w-34 px-1.5 text-xs"
        data-testid="log-find"
      />
    </form>
  );
}
