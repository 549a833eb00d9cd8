import { Link } from "@tanstack/react-router";
import { useClusterInfo } from "../../live/selectors.ts";
import { Notice } from "../../ui/notice.tsx";
import { useDelayedFlag } from "../../ui/use-delayed-flag.ts";
import { electionMs } from "../history/stops.ts";

/** Explains why no leaders move. An ordinary election does not show it, so that the map stays still. */
export function QuorumNotice() {
  const cause = useClusterInfo()?.verdict.causes.find(({ kind }) => kind === "no-quorum");
  if (!useDelayedFlag(cause !== undefined, electionMs)) return null;
  return (
    <Notice tone="bad" testId="live-map-no-quorum">
      No controller quorum: no leaders can be elected, so the partitions that an offline broker led are unavailable.
      Restore a majority of the{" "}
      <Link from="/c/$id" to="/c/$id/quorum" className="link underline">
        quorum&rsquo;s voters
      </Link>
      .
    </Notice>
  );
}
