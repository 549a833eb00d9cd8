import { CLUSTER_COLOURS } from "@vitrine/core";
import { useState } from "react";
import { hasSeveralClusters, useClusters } from "../../clusters/use-clusters.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { isTimeZone, setPreferences, usePreference } from "../../prefs/preferences.ts";
import type { Density, Theme } from "../../prefs/preferences.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { Page } from "../../shell/page.tsx";
import { shortcutList } from "../../shell/shortcuts.ts";
import { Checkbox, InputField } from "../../ui/field.tsx";
import { Panel } from "../../ui/panel.tsx";
import { root } from "../../url/root.ts";
import { Choice } from "../../ui/choice.tsx";
import { ClusterPanel, Colour } from "./cluster-panel.tsx";

/** The Settings page: cluster name, browser preferences, shortcuts and version. */
export function SettingsPage() {
  const theme = usePreference("theme");
  const density = usePreference("density");
  const shortcuts = usePreference("shortcuts");
  const colour = usePreference("colour");
  const isOneOfSeveral = hasSeveralClusters(useClusters());
  const info = useClusterInfo();
  const id = useClusterId();
  return (
    <Page
      title="Settings"
      meta="The cluster name and colour are shared by all users; other settings are stored in this browser. The session is an HttpOnly cookie."
    >
      <div className="grid items-start gap-4 lg:grid-cols-2">
        <ClusterPanel />
        <Panel title="Appearance">
          <div className="flex flex-col gap-4">
            <Choice<Theme>
              label="Theme"
              name="theme"
              value={theme}
              options={[
                ["system", "System"],
                ["light", "Light"],
                ["dark", "Dark"],
              ]}
              onChange={(next) => setPreferences({ theme: next })}
            />
            <Choice<Density>
              label="Table density"
              name="density"
              value={density}
              options={[
                ["compact", "Compact, 28 px"],
                ["comfortable", "Comfortable, 36 px"],
              ]}
              onChange={(next) => setPreferences({ density: next })}
            />
            {!isOneOfSeveral && (
              <Choice<string>
                label="Cluster colour in this browser"
                name="colour"
                value={colour ?? ""}
                options={[
                  ["", "shared colour"],
                  ...CLUSTER_COLOURS.map((one) => [one, <Colour key={one} colour={one} />] as const),
                ]}
                onChange={(next) => setPreferences({ colour: CLUSTER_COLOURS.find((one) => one === next) ?? null })}
              />
            )}
          </div>
        </Panel>
        <Panel title="Time">
          <ZoneField />
        </Panel>
        <Panel title="Keyboard">
          <Checkbox
            label="Enable single-key shortcuts"
            value={shortcuts}
            onChange={(on) => setPreferences({ shortcuts: on })}
            testId="setting-shortcuts"
          />
          <table className="mt-3 w-full text-sm">
            <caption className="sr-only">Shortcuts</caption>
            <tbody>
              {shortcutList.map(({ keys, description }) => (
                <tr key={keys} className="border-t border-line">
                  <th scope="row" className="w-40 py-1 text-left font-normal">
                    <kbd className="mono rounded border border-line bg-ground px-1.5 py-0.5 text-xs">{keys}</kbd>
                  </th>
                  <td className="py-1 text-ink-2">{description}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </Panel>
        <Panel title="About">
          <dl className="grid grid-cols-[7rem_1fr] gap-x-3 gap-y-1.5 text-sm">
            <dt className="text-ink-3">Vitrine</dt>
            <dd>{info?.version ?? "\u2013"}</dd>
            <dt className="text-ink-3">Cluster ID</dt>
            <dd className="mono break-all">{id}</dd>
            <dt className="text-ink-3">Manual</dt>
            <dd>
              <a className="link" href={`${root}/docs`}>
                /docs
              </a>
              ,{" "}
              <a className="link" href={`${root}/docs/api`}>
                /docs/api
              </a>
            </dd>
          </dl>
          <p className="mt-4 border-t border-line pt-3 text-sm text-ink-2">
            Accessibility: the console targets WCAG 2.2 AA. Status never depends on colour alone, every control works
            with the keyboard, animations follow the system&rsquo;s reduced-motion setting, live updates can be paused,
            and screen readers announce elections at most every five seconds.
          </p>
        </Panel>
      </div>
    </Page>
  );
}

function ZoneField() {
  const zone = usePreference("zone");
  const [text, setText] = useState<string>(zone);
  const known = text === zone || isTimeZone(text);
  return (
    <InputField
      label="Time zone"
      help="local, UTC, or a name such as Europe/Berlin"
      error={known ? null : "Unknown time zone. Enter local, UTC, or a name such as Europe/Berlin."}
      list="zones"
      className="field max-w-72"
      value={text}
      onValue={(value) => {
        setText(value);
        if (isTimeZone(value)) setPreferences({ zone: value });
      }}
      data-testid="setting-zone"
    />
  );
}
