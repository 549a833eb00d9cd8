import { Navigate } from "@tanstack/react-router";
import { Database } from "lucide-react";
import { lazy, Suspense } from "react";
import { useClusterInfo, useLinkState, useLiveView } from "../../live/selectors.ts";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Button } from "../../ui/button.tsx";
import { connection } from "../../live/connection.ts";
import { hasSeveralClusters, isCurrentCluster, useClusters } from "../../clusters/use-clusters.ts";

const ClusterChoice = lazy(() => import("../../clusters/cluster-choice.tsx"));

/** Redirects to the cluster's overview once its id is known. */
export function ClusterRedirect() {
  useLiveView("cluster");
  const info = useClusterInfo();
  const link = useLinkState();
  const clusters = useClusters();
  const here = clusters.find(isCurrentCluster);
  if (info) return <Navigate to="/c/$id" params={{ id: info.cluster_id }} replace />;
  if (here?.state === "down")
    return (
      <main className="grid min-h-dvh place-items-center">
        <EmptyState icon={Database} title={`${here.name} is not responding`} testId="cluster-down">
          <p>Retrying automatically.</p>
          {hasSeveralClusters(clusters) && (
            <div className="mt-4 text-left">
              <Suspense fallback={null}>
                <ClusterChoice clusters={clusters} />
              </Suspense>
            </div>
          )}
        </EmptyState>
      </main>
    );
  if (link.state === "connecting" || link.state === "open")
    return <p className="grid min-h-dvh place-items-center text-sm text-ink-3">Connecting&hellip;</p>;
  return (
    <main className="grid min-h-dvh place-items-center">
      <EmptyState
        icon={Database}
        title={link.state === "refused" ? "Not signed in" : "The gateway is not responding"}
        testId="no-gateway"
        command="npx vitrine up"
        action={<Button onClick={() => connection.retryNow()}>Retry</Button>}
      >
        {link.state === "refused"
          ? `${link.detail} To sign in, open the link printed by vitrine up.`
          : "Check that the cluster is running. Retrying automatically."}
      </EmptyState>
    </main>
  );
}
