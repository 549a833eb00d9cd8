import { ChevronsUpDown } from "lucide-react";
import { Dialog as Radix } from "radix-ui";
import { lazy, type ReactNode, Suspense, useState } from "react";
import { hasSeveralClusters, useClusters } from "./use-clusters.ts";

const ClusterChoice = lazy(() => import("./cluster-choice.tsx"));

/** The cluster name. If the gateway serves several clusters, it opens the cluster switcher. */
export function ClusterSwitch({ children }: { children: ReactNode }) {
  const clusters = useClusters();
  const [isOpen, setOpen] = useState(false);
  if (!hasSeveralClusters(clusters)) return children;
  return (
    <Radix.Root open={isOpen} onOpenChange={setOpen}>
      <Radix.Trigger
        data-testid="cluster-switch"
        title="Switch cluster"
        className="-ml-1 flex h-8 min-w-0 items-center gap-1.5 rounded-md border border-line px-2 hover:bg-hover"
      >
        {children}
        <ChevronsUpDown aria-hidden size={14} className="shrink-0 text-ink-3" />
      </Radix.Trigger>
      <Radix.Portal>
        <Radix.Overlay className="fixed inset-0 z-40 bg-[var(--scrim)] sm:bg-transparent" />
        <Radix.Content
          aria-describedby={undefined}
          className="fixed top-12 left-2 z-40 flex max-h-[80vh] w-[min(24rem,calc(100vw-1rem))] flex-col overflow-y-auto rounded-xl border border-line bg-surface p-2 shadow-[var(--shadow-lg)]"
        >
          <Radix.Title className="px-2.5 pt-1 pb-2 text-xs font-medium text-ink-3">Clusters</Radix.Title>
          <Suspense fallback={null}>
            <ClusterChoice clusters={clusters} />
          </Suspense>
        </Radix.Content>
      </Radix.Portal>
    </Radix.Root>
  );
}
