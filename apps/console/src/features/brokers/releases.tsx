import type { ClusterReleases } from "@vitrine/api";
import { releaseLines } from "@vitrine/core";
import { unknown } from "../../format/numbers.ts";
import { liveHttp } from "../../rest/http.ts";
import { usePolled } from "../../rest/use-polled.ts";
import { Notice } from "../../ui/notice.tsx";

function useReleases(): ClusterReleases | undefined {
  return usePolled(
    ["releases"],
    (signal) => liveHttp.json<ClusterReleases>("GET", "/cluster/releases", { signal }),
    ({ mixed, processes }) => !mixed && processes.every(({ release }) => release !== null),
  ).last?.data;
}

export function NodeRelease({ id }: { id: number }) {
  return useReleases()?.processes.find(({ name }) => name === String(id))?.release ?? unknown;
}

export function MixedReleases() {
  const releases = useReleases();
  if (releases?.mixed !== true) return null;
  return (
    <Notice tone="warn" testId="mixed-releases">
      The cluster runs several releases. Some new features wait until the upgrade is complete.
      {releaseLines(releases.processes).map((line) => (
        <span key={line} className="block">
          {line}
        </span>
      ))}
    </Notice>
  );
}
