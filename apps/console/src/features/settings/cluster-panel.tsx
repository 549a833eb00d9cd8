import { CLUSTER_COLOURS } from "@vitrine/core";
import type { ClusterColour } from "@vitrine/core";
import type { FormEvent } from "react";
import { useState } from "react";
import { onCluster } from "../../access/permission.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { useBootstrapServers } from "../../nodes/bootstrap-servers.ts";
import { colourShades } from "../../prefs/cluster-colours.ts";
import { curl } from "../../rest/curl.ts";
import { kafkaConfigs } from "../../rest/kafka-tools.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button } from "../../ui/button.tsx";
import { InputField } from "../../ui/field.tsx";
import { Panel } from "../../ui/panel.tsx";
import { ShellCommands } from "../../ui/shell-commands.tsx";
import { Choice } from "../../ui/choice.tsx";

/** Edits the cluster's shared name and colour. */
export function ClusterPanel() {
  const info = useClusterInfo();
  return (
    <Panel title="Cluster (shared by all users)">
      {info === null ? (
        <p className="text-sm text-ink-3">Loading the cluster.</p>
      ) : (
        // The key resets the form when another user saves a change.
        <LabelForm key={`${info.name} ${info.colour}`} name={info.name} colour={info.colour} />
      )}
    </Panel>
  );
}

function LabelForm({ name, colour }: { name: string | null; colour: string | null }) {
  const servers = useBootstrapServers();
  const [text, setText] = useState(name ?? "");
  const [chosen, setChosen] = useState(colour ?? "");
  const wanted = { name: text.trim() || null, colour: (chosen || null) as ClusterColour | null };
  const isSame = wanted.name === name && wanted.colour === colour;
  const save = useAction({
    id: "cluster.label",
    // Only the edited values, so that another user's change of the other one stays.
    request: (http) =>
      http.labelCluster({
        ...(wanted.name !== name && { name: wanted.name }),
        ...(wanted.colour !== colour && { colour: wanted.colour }),
      }),
    fields: { "/name": text },
    done: (saved) => (saved.name === null ? "Cluster saved with its default name" : `Cluster saved as ${saved.name}`),
  });
  const reason = useQuorumReason() ?? (isSame ? "No changes to save." : save.blockedReason);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (reason === null) save.run();
  };
  const settings = { "vitrine.cluster.name": wanted.name, "vitrine.cluster.colour": wanted.colour };
  return (
    <form onSubmit={submit} className="flex flex-col gap-4">
      <InputField
        label="Name"
        help="Shown on every page, in the browser tab and in confirmation dialogs."
        className="field max-w-72"
        error={save.fieldError("/name")}
        maxLength={60}
        value={text}
        onValue={setText}
        placeholder="production"
        data-testid="cluster-label-name"
      />
      <Choice<string>
        label="Colour"
        name="cluster-colour"
        value={chosen}
        options={[["", "none"], ...CLUSTER_COLOURS.map((one) => [one, <Colour key={one} colour={one} />] as const)]}
        onChange={setChosen}
      />
      <div>
        <Button
          mutates
          tone="primary"
          type="submit"
          disabledReason={reason}
          requires={onCluster("ALTER_CONFIGS")}
          data-testid="cluster-label-save"
        >
          Save
        </Button>
      </div>
      <ShellCommands
        curl={curl({ method: "PATCH", path: "/cluster", json: wanted })}
        kafka={kafkaConfigs(servers, { type: "brokers" }, settings)}
        testId="cluster-label-curl"
      />
    </form>
  );
}

/** A colour with its name. */
export function Colour({ colour }: { colour: ClusterColour }) {
  return (
    <span className="inline-flex items-center gap-1.5">
      <span aria-hidden className="size-2.5 rounded-full" style={{ background: colourShades[colour].token }} />
      {colour}
    </span>
  );
}
