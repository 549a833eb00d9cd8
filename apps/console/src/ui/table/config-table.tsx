import type { ConfigEntry } from "@vitrine/api";
import { NO_EFFECT_NOTE } from "@vitrine/core";
import { Fragment, type ReactNode } from "react";
import { formatInteger, plural } from "../../format/numbers.ts";
import { readableSetting } from "../../format/settings.ts";
import { useViewState } from "../../url/use-search.ts";
import { Choice } from "../choice.tsx";
import { classNames } from "../class-names.ts";
import { FilterBar, FilterSearch } from "../filter-bar.tsx";
import { Panel } from "../panel.tsx";
import { Tag } from "../status.tsx";
import {
  type ConfigOwner,
  type ConfigScope,
  type ConfigSection,
  isChanged,
  isIgnored,
  sectionsOf,
} from "./config-sections.ts";

const COMPATIBILITY = "Accepted only for compatibility with Apache Kafka";

function titleOf(owner: ConfigOwner, section: ConfigSection, count: number): ReactNode {
  if (section === "changed")
    return <span className="block py-1.5 text-lg tracking-tight">{plural(count, "changed setting")}</span>;
  if (section === "ignored") return `${plural(count, "setting")} without effect`;
  return plural(count, owner === "topic" ? "inherited setting" : "default setting");
}

interface ConfigTableProps {
  type: ConfigOwner;
  name: string;
  /** Undefined while they load. */
  entries: readonly ConfigEntry[] | undefined;
  actions?: (entry: ConfigEntry) => ReactNode;
  /** Shown beside the filters. */
  children?: ReactNode;
}

/** The settings of a topic or broker, the changed ones first. The filters are in the URL. */
export function ConfigTable({ type: owner, name, entries, actions, children }: ConfigTableProps) {
  const [search] = useViewState();
  const text = search["setting"] ?? "";
  const scope = search["own"] === "1" ? "changed" : search["ignored"] === "1" ? "ignored" : "main";
  const sections = sectionsOf(entries ?? [], { owner, scope, text });
  const shown = (["changed", "unchanged", "ignored"] as const).filter((section) => sections[section].length > 0);
  const none =
    scope === "changed" && text === ""
      ? `This ${owner} has no overrides; every value is a default.`
      : "No settings match this filter.";
  return (
    <>
      <FilterBar>
        <FilterSearch
          label="Config name or description contains"
          placeholder="Name, value or description"
          param="setting"
          testId="config-search"
        />
        {entries && <ScopeChoice entries={entries} scope={scope} />}
        {children}
      </FilterBar>
      <div
        role="group"
        aria-label={`Configuration of ${name}`}
        className="flex flex-col gap-4"
        data-testid="config-table"
      >
        {shown.map((section) => (
          <Panel
            key={section}
            flush
            title={titleOf(owner, section, sections[section].length)}
            aside={section === "ignored" ? COMPATIBILITY : undefined}
            testId={`config-section-${section}`}
          >
            <ul className="divide-y divide-line">
              {sections[section].map((entry) => (
                <Setting key={entry.name} entry={entry} isOwn={isChanged(owner, entry)} actions={actions?.(entry)} />
              ))}
            </ul>
          </Panel>
        ))}
        {shown.length === 0 && (
          <p className="panel px-4 py-8 text-center text-sm text-ink-3">
            {entries ? none : "Loading the configuration."}
          </p>
        )}
      </div>
    </>
  );
}

function ScopeChoice({ entries, scope }: { entries: readonly ConfigEntry[]; scope: ConfigScope }) {
  const [, change] = useViewState();
  const ignored = entries.filter(isIgnored).length;
  const options: [ConfigScope, string][] = [
    ["main", ignored > 0 ? "In use" : "All"],
    ["changed", "Changed only"],
  ];
  if (ignored > 0) options.push(["ignored", `No effect (${formatInteger(ignored)})`]);
  return (
    <Choice
      look="segments"
      label="Settings to show"
      name="config-scope"
      value={scope}
      options={options}
      onChange={(next) => change({ own: next === "changed" ? "1" : "", ignored: next === "ignored" ? "1" : "" })}
    />
  );
}

/** On a wide screen, name, value and source are columns. On a phone they are stacked. */
function Setting({ entry, isOwn, actions }: { entry: ConfigEntry; isOwn: boolean; actions: ReactNode }) {
  const { name, doc, default_value: defaultValue = "" } = entry;
  return (
    <li className="flex items-start gap-3 px-4 py-2" data-testid={`config-${name}`}>
      <div className="grid min-w-0 flex-1 grid-cols-[minmax(0,1fr)_auto] items-baseline gap-x-6 wrap-anywhere lg:grid-cols-[minmax(0,1fr)_minmax(0,1fr)_3.5rem]">
        <p className="col-start-1 row-start-1">
          <span className={classNames("mono mr-2", isOwn && "font-semibold")}>
            <Breakable text={name} after="." />
          </span>
          {isIgnored(entry) && (
            <Tag tone={isOwn ? "warn" : "quiet"} testId={`config-${name}-ignored`}>
              no effect
            </Tag>
          )}
        </p>
        <div className="col-span-full flex flex-wrap items-baseline gap-x-3 lg:col-span-1 lg:col-start-2 lg:row-span-2 lg:row-start-1 lg:flex-col">
          <Value entry={entry} />
          {defaultValue !== "" && (
            <p className="text-xs text-ink-3" data-testid={`config-${name}-default`}>
              default {defaultValue}
            </p>
          )}
        </div>
        <p className="col-end-[-1] row-start-1 text-right">
          {!entry.default && <Tag testId={`config-${name}-source`}>{entry.source}</Tag>}
        </p>
        <p className="col-start-1 text-xs text-ink-3 max-lg:col-end-[-1]">
          {doc?.replace(NO_EFFECT_NOTE, isOwn ? `${COMPATIBILITY}.` : "")}
        </p>
      </div>
      {actions}
    </li>
  );
}

function Value({ entry: { name, value, sensitive } }: { entry: ConfigEntry }) {
  const readable = value === null ? "" : readableSetting(name, value);
  const text = sensitive ? "hidden" : (value ?? "");
  return (
    <p className="min-w-0">
      <span className={classNames("mono", text === "" && "text-ink-3")} data-testid={`config-${name}-value`}>
        <Breakable text={text || "none"} after="," />
      </span>
      {readable !== "" && <span className="ml-2 text-xs text-ink-2">({readable})</span>}
    </p>
  );
}

/** Wraps a long name or list after its separators, and not inside a word. */
function Breakable({ text, after }: { text: string; after: string }) {
  return text.split(after).map((part, at) => (
    <Fragment key={at}>
      {at > 0 && (
        <>
          {after}
          <wbr />
        </>
      )}
      {part}
    </Fragment>
  ));
}
