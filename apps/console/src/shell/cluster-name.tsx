import { colourShades } from "../prefs/cluster-colours.ts";
import { useClusterLabel } from "./cluster-label.ts";

/** Names the cluster in a dialog. Renders nothing for an unnamed cluster. */
export function InCluster() {
  const { name, colour } = useClusterLabel();
  if (name === null) return null;
  return (
    <p className="flex items-center gap-2 text-sm text-ink-2" data-testid="in-cluster">
      <span
        aria-hidden
        className="h-4 w-1.5 shrink-0 rounded-full"
        style={{ background: colourShades[colour ?? "grey"].token }}
      />
      <span>
        Cluster: <strong className="font-semibold text-ink">{name}</strong>
      </span>
    </p>
  );
}
