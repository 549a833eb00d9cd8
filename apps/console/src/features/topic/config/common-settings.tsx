import type { ConfigEntry } from "@vitrine/api";
import { type Requirement } from "../../../access/permission.ts";
import { commonSettings, type TopicContext } from "../../../format/setting-labels.ts";
import { readableSetting } from "../../../format/settings.ts";
import { ActionButton } from "../../../ui/button.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { Tag } from "../../../ui/status.tsx";

/** The most common settings, each with an explanation of its value. */
export function CommonSettings({
  entries,
  topic,
  requires,
  onChange,
}: {
  entries: ReadonlyMap<string, ConfigEntry>;
  topic: TopicContext;
  /** What editing a setting requires. */
  requires: Requirement;
  onChange: (entry: ConfigEntry) => void;
}) {
  return (
    <Panel title="Common settings" flush>
      <ul className="grid overflow-hidden lg:grid-cols-2" data-testid="leading-settings">
        {commonSettings.map(({ name, label, describe }) => {
          const entry = entries.get(name);
          if (!entry || entry.value === null) return null;
          const isOwn = entry.source === "topic";
          return (
            <li key={name} className="-mb-px flex items-start gap-3 border-b border-line px-4 py-2.5">
              <div className="min-w-0 flex-1">
                <p className="flex flex-wrap items-baseline gap-x-2 text-sm">
                  <span className="font-medium">{label}</span>
                  <span className="num" data-testid={`leading-${name}-value`}>
                    {readableSetting(name, entry.value) || entry.value}
                  </span>
                  <Tag tone={isOwn ? "accent" : "quiet"}>{isOwn ? "topic override" : entry.source}</Tag>
                </p>
                <p className="mt-0.5 text-sm text-ink-2" data-testid={`leading-${name}-words`}>
                  {describe(entry.value, topic)}
                </p>
              </div>
              <ActionButton
                aria-label={`Edit ${name}`}
                onClick={() => onChange(entry)}
                requires={requires}
                needsQuorum
                data-testid={`leading-${name}-edit`}
              >
                Edit
              </ActionButton>
            </li>
          );
        })}
      </ul>
    </Panel>
  );
}
