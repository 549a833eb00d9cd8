import { useQuery } from "@tanstack/react-query";
import { formatName } from "@vitrine/sql/language";
import { ChevronRight } from "lucide-react";
import { memo, type ReactNode, useState } from "react";
import { onTopic } from "../../access/permission.ts";
import { formatInteger } from "../../format/numbers.ts";
import { explain } from "../../rest/problem-error.ts";
import { TopicLink } from "../../shell/links.tsx";
import { Button } from "../../ui/button.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import type { SqlColumn, SqlSource } from "./catalog.ts";
import { ColumnName } from "./result-table.tsx";
import { topicColumnsQuery } from "./sql-http.ts";

const LISTED_MAX = 100;

interface Actions {
  /** Inserts text at the cursor. */
  onInsert: (text: string) => void;
  /** Replaces the script. */
  onLoad: (sql: string) => void;
}

interface SidebarProps extends Actions {
  /** Undefined until they are loaded. */
  sources: readonly SqlSource[] | undefined;
  topics: readonly string[];
}

/** The streams, tables and topics that a query can read. */
export const CatalogSidebar = memo(function CatalogSidebar({ sources, topics, ...actions }: SidebarProps) {
  const [filter, setFilter] = useState("");
  const matches = (name: string) => name.toLowerCase().includes(filter.trim().toLowerCase());
  const entriesOf = (kind: SqlSource["kind"]) =>
    sources
      ?.filter((source) => source.kind === kind && matches(source.name))
      .map((source) => (
        <Entry key={source.name} kind="source" name={source.name}>
          <Columns name={source.name} topic={source.topic} columns={source.columns} {...actions}>
            <Button size="small" onClick={() => actions.onLoad(`DESCRIBE ${formatName(source.name)} EXTENDED;`)}>
              Describe
            </Button>
          </Columns>
          <TopicLink topic={source.topic} className="link block truncate px-1.5 leading-6">
            Topic {source.topic}
          </TopicLink>
          <FlowLinks kind="topic" name={source.topic} className="px-1.5" />
        </Entry>
      ));
  const topicEntries = topics.filter(matches).map((topic) => (
    <Entry key={topic} kind="topic" name={topic}>
      <InferredColumns topic={topic} {...actions} />
    </Entry>
  ));
  return (
    <section
      aria-label="Streams, tables and topics"
      className="panel flex max-h-[calc(100dvh-11rem)] min-w-0 flex-col"
      data-testid="sql-catalog"
    >
      <div className="border-b border-line p-2">
        <input
          type="search"
          className="field w-full"
          aria-label="Filter streams, tables and topics"
          placeholder="Filter by name"
          value={filter}
          onChange={(event) => setFilter(event.target.value)}
          data-page-search
        />
      </div>
      <div className="flex flex-col gap-3 overflow-y-auto p-2">
        <Section title="Streams" entries={entriesOf("STREAM")} />
        <Section title="Tables" entries={entriesOf("TABLE")} />
        <Section title="Topics" entries={topicEntries} />
      </div>
    </section>
  );
});

function Section({ title, entries }: { title: string; entries: readonly ReactNode[] | undefined }) {
  const count = entries?.length ?? 0;
  return (
    <div>
      <h2 className="flex justify-between px-1.5 pb-0.5 text-2xs font-medium tracking-wide text-ink-3">
        {title} <span>{formatInteger(entries?.length)}</span>
      </h2>
      {count > 0 && <ul>{entries?.slice(0, LISTED_MAX)}</ul>}
      {count > LISTED_MAX && (
        <p className="px-1.5 text-xs text-ink-3">Filter to see {formatInteger(count - LISTED_MAX)} more.</p>
      )}
    </div>
  );
}

/** Its children are mounted only while it is open, because inferring a topic's columns reads records. */
function Entry({ kind, name, children }: { kind: "source" | "topic"; name: string; children: ReactNode }) {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <li data-testid={`sql-${kind}-${name}`}>
      <button
        type="button"
        aria-expanded={isOpen}
        title={name}
        onClick={() => setIsOpen(!isOpen)}
        className="group flex h-7 w-full items-center gap-1 rounded-md px-1 hover:bg-hover"
      >
        <ChevronRight aria-hidden size={14} className="shrink-0 text-ink-3 group-aria-expanded:rotate-90" />
        <span className="truncate font-medium">{name}</span>
      </button>
      {isOpen && <div className="mb-1 ml-2.5 border-l border-line pl-1.5 text-xs">{children}</div>}
    </li>
  );
}

function InferredColumns({ topic, ...actions }: { topic: string } & Actions) {
  const { data, error } = useQuery(topicColumnsQuery(topic));
  if (data === undefined)
    return (
      <p className="px-1.5 py-1 wrap-anywhere text-ink-3">{error === null ? "Reading records" : explain(error).text}</p>
    );
  return (
    <Columns name={topic} topic={topic} columns={data.columns} {...actions}>
      <Button size="small" onClick={() => actions.onLoad(data.create_statement)}>
        Create stream
      </Button>
    </Columns>
  );
}

interface ColumnsProps extends Actions {
  name: string;
  topic: string;
  columns: readonly SqlColumn[];
  /** Further buttons. */
  children: ReactNode;
}

function Columns({ name, topic, columns, children, onInsert, onLoad }: ColumnsProps) {
  return (
    <>
      <ul>
        {columns.map((column) => (
          <li key={column.name}>
            <button
              type="button"
              title={`Insert ${column.name} (${column.type})`}
              onClick={() => onInsert(formatName(column.name))}
              className="flex h-6 w-full items-center justify-between gap-2 rounded px-1.5 hover:bg-hover"
            >
              <span className="truncate">
                <ColumnName column={column} />
              </span>
              <span className="max-w-1/2 truncate text-2xs text-ink-3">{column.type}</span>
            </button>
          </li>
        ))}
      </ul>
      <div className="flex flex-wrap gap-1.5 px-1.5 py-1">
        <Button
          size="small"
          requires={onTopic("READ", topic)}
          onClick={() => onLoad(`SELECT *\nFROM ${formatName(name)}\nEMIT CHANGES;`)}
        >
          Query
        </Button>
        {children}
      </div>
    </>
  );
}
