import { Link } from "@tanstack/react-router";
import { Boxes, Waves } from "lucide-react";
import { useStore } from "zustand";
import { trafficMaker, trafficStore } from "../../live/traffic-maker.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { EmptyState } from "../../ui/empty-state.tsx";
import { curl } from "../../rest/curl.ts";
import { Button } from "../../ui/button.tsx";
import { Panel } from "../../ui/panel.tsx";

/** Empty state of a cluster without topics. */
export function FirstTopic() {
  const id = useClusterId();
  const { fault } = useStore(trafficStore);
  return (
    <Panel>
      <EmptyState
        icon={Boxes}
        title="No topics yet"
        testId="first-topic"
        command={`${curl({ method: "PUT", path: "/topics/orders" })}\n${curl({ method: "POST", path: "/topics/orders/values", data: "hello" })}`}
        action={
          <span className="flex flex-wrap items-center justify-center gap-2">
            <Button
              act
              tone="primary"
              icon={<Waves aria-hidden size={14} />}
              onClick={() => void trafficMaker.start()}
              data-testid="traffic-start"
            >
              Generate traffic
            </Button>
            <Link
              to="/c/$id/topics"
              params={{ id }}
              search={{ create: "1" }}
              className="inline-flex h-8 items-center rounded-md border border-line-strong px-3 text-sm font-medium"
            >
              Create topic
            </Link>
          </span>
        }
      >
        {fault ??
          "Generate demo traffic: this page produces orders and consumes them with two groups, one of which " +
            "falls behind. Or create your own topic."}
      </EmptyState>
    </Panel>
  );
}
