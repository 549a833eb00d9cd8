import { groupPartitionColumns } from "@vitrine/api";
import { RefreshCw } from "lucide-react";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { formatTime } from "../../../format/time.ts";
import { useLiveView, useRows } from "../../../live/selectors.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { GroupLink } from "../../../shell/links.tsx";
import { Button } from "../../../ui/button.tsx";
import { Notice } from "../../../ui/notice.tsx";
import { topicLagOf } from "../topic-lag.ts";
import type { PastEnd } from "./group-offsets.ts";
import { partitionsText } from "./partitions-text.ts";
import type { GroupStartState } from "./use-group-start.ts";

/** States where the unread records begin, and how far behind the group is now. */
export function GroupStartNote({
  topic,
  group,
  partition,
  state: { readMs, uncommitted, pastEnd, refresh },
}: {
  topic: string;
  group: string;
  partition: number | null;
  state: GroupStartState;
}) {
  const zone = usePreference("zone");
  useLiveView(`group:${group}`);
  const isShown = (p: number) => (partition ?? p) === p;
  const rows = useRows(`group:${group}`).filter((row) => {
    const p = groupPartitionColumns.get(row, "p");
    return isShown(p) && !uncommitted.includes(p);
  });
  const lag = topicLagOf(rows, topic).records;
  const missing = uncommitted.filter(isShown);
  return (
    <div className="flex flex-wrap items-center gap-x-2 text-xs text-ink-2">
      <p className="min-w-0 wrap-anywhere" data-testid="tail-group-note">
        From the committed offsets of <GroupLink group={group} className="link underline" /> at{" "}
        <span className="num">{formatTime(readMs, zone).replace(/\.\d+/, "")}</span>.
        {missing.length > 0 && ` It has no offset for ${partitionsText(missing)}, shown from the beginning.`}
        {lag !== null && ` Its lag ${missing.length > 0 ? "elsewhere " : ""}is now ${plural(lag, "offset")}.`}
      </p>
      <Button
        size="small"
        tone="ghost"
        icon={<RefreshCw aria-hidden size={12} />}
        onClick={refresh}
        data-testid="tail-group-refresh"
      >
        Reload offsets
      </Button>
      <PastEndNotice commits={pastEnd.filter((commit) => isShown(commit.partition))} />
    </div>
  );
}

function PastEndNotice({ commits }: { commits: readonly PastEnd[] }) {
  const [first] = commits;
  if (first === undefined) return null;
  const where = partitionsText(commits.map(({ partition }) => partition));
  return (
    <div className="mt-2 w-full">
      <Notice tone="warn" testId="tail-past-end">
        {commits.length === 1
          ? `The committed offset ${formatInteger(first.committed)} is past the end of ${where}, so the list starts ` +
            `at its high watermark, ${formatInteger(first.end)}.`
          : `The committed offsets are past the end of ${where}, so the list starts at their high watermarks.`}
      </Notice>
    </div>
  );
}
