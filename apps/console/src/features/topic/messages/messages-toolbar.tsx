import { parseRecordFilter } from "@vitrine/api";
import { CONSUMER_OFFSETS_TOPIC, upperFirst } from "@vitrine/core";
import { KeyRound, Search } from "lucide-react";
import { useDeferredValue, useMemo } from "react";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { Button } from "../../../ui/button.tsx";
import { Select } from "../../../ui/field.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { useIsolation } from "../record/use-isolation.ts";
import { SerdePicker } from "./serde-picker.tsx";
import { isNearEnd } from "./start-choice.ts";
import { StartPicker, useStartForm } from "./start-picker.tsx";
import type { MessageQuery } from "./use-message-query.ts";

/** The text in the filter field. `applied` trails it while the list is busy, so that typing stays fluent. */
export function useTypedFilter() {
  const [{ q: typed = "" }] = useViewState();
  const applied = useDeferredValue(typed);
  const fault = useMemo(() => {
    const parsed = parseRecordFilter(applied);
    return parsed.ok ? null : parsed;
  }, [applied]);
  return { typed, applied, fault };
}

type TypedFilter = ReturnType<typeof useTypedFilter>;

/** The controls that choose which records are read. Each writes its choice to the URL. */
export function MessagesToolbar({ query, filter }: { query: MessageQuery; filter: TypedFilter }) {
  const [, change] = useViewState();
  const form = useStartForm(query.start, query.range);
  return (
    <>
      <div className="flex flex-wrap items-center gap-2">
        <StartPicker
          topic={query.topic}
          start={query.start}
          isLive={!query.isLatestPerKey}
          form={form}
          partitions={query.partitionCount}
          onChange={(next) => change({ ...next, record: undefined })}
        />
        <SearchForm filter={filter} startForm={form} />
        <ReadOptions query={query} />
      </div>
      {filter.fault !== null && (
        <p id="tail-filter-fault" role="alert" className="text-xs text-bad" data-testid="tail-filter-fault">
          {upperFirst(filter.fault.detail)}, at character {filter.fault.at + 1}.
        </p>
      )}
    </>
  );
}

/** Typing filters the loaded records. Submitting searches the range that the start picker shows. */
function SearchForm({ filter, startForm }: { filter: TypedFilter; startForm: ReturnType<typeof useStartForm> }) {
  const [, change] = useViewState();
  const { typed, fault } = filter;
  const isEmpty = typed.trim() === "";
  const error = fault === null ? startForm.error : `${upperFirst(fault.detail)}.`;
  const { kind } = startForm.fields;
  return (
    <form
      className="flex min-w-0 grow basis-44 gap-2 sm:max-w-md"
      onSubmit={(event) => {
        event.preventDefault();
        // `fault` is deferred and may be stale, so parse the current text.
        if (!isEmpty && parseRecordFilter(typed).ok && startForm.change !== null)
          change({ ...startForm.change, find: typed, record: undefined }, { push: true });
      }}
    >
      <div className="relative min-w-0 grow">
        <Search aria-hidden size={14} className="absolute top-2.5 left-2.5 text-ink-3" />
        <input
          data-page-search
          type="search"
          aria-label="Filter by text or condition"
          placeholder="alice, key = 42, value.total > 100"
          value={typed}
          aria-invalid={fault !== null}
          aria-describedby="tail-filter-fault"
          onChange={(event) => change({ q: event.target.value, find: undefined })}
          className="field w-full pl-8"
          data-testid="tail-filter"
        />
      </div>
      <Button
        type="submit"
        disabledReason={isEmpty ? "Enter text or a condition to search for." : error}
        data-testid="tail-search"
      >
        {isNearEnd(kind) || kind === "earliest" ? "Search all" : "Search range"}
      </Button>
    </form>
  );
}

function ReadOptions({ query: { topic, isLatestPerKey } }: { query: MessageQuery }) {
  const [, change] = useViewState();
  const isolation = useIsolation();
  const serdes = useSerdes(topic);
  return (
    <div className="ml-auto flex flex-wrap items-center gap-2 max-sm:ml-0">
      <Button
        aria-pressed={isLatestPerKey}
        icon={<KeyRound aria-hidden size={14} className="max-sm:hidden" />}
        className="aria-pressed:border-accent aria-pressed:bg-accent-soft aria-pressed:text-accent"
        onClick={() => change({ latest: isLatestPerKey ? undefined : "1", record: undefined }, { push: true })}
        data-testid="tail-latest"
      >
        Latest per key
      </Button>
      <Select
        aria-label="Isolation level"
        value={isolation}
        onValue={(value) => change({ isolation: value === "committed" ? undefined : value, record: undefined })}
        data-testid="tail-isolation"
      >
        <option value="committed">read_committed</option>
        <option value="uncommitted">read_uncommitted</option>
      </Select>
      {topic !== CONSUMER_OFFSETS_TOPIC && <SerdePicker topic={topic} serdes={serdes} />}
    </div>
  );
}
