import { useNavigate } from "@tanstack/react-router";
import { Boxes } from "lucide-react";
import { useCreateTopicRequirement, useIsRestricted } from "../../access/use-access.ts";
import { EmptyState } from "../../ui/empty-state.tsx";
import { curl } from "../../rest/curl.ts";
import { Button } from "../../ui/button.tsx";
import { Panel } from "../../ui/panel.tsx";
import { PipelineButton, TrafficButton } from "../demo/demo-button.tsx";

/** Empty state of a cluster without topics. */
export function FirstTopic() {
  const navigate = useNavigate({ from: "/c/$id" });
  const isRestricted = useIsRestricted();
  const createTopic = useCreateTopicRequirement(null);
  return (
    <Panel>
      <EmptyState
        icon={Boxes}
        title={isRestricted ? "No topics that you can access" : "No topics yet"}
        testId="first-topic"
        command={`${curl({ method: "PUT", path: "/topics/orders" })}\n${curl({ method: "POST", path: "/topics/orders/values", data: "hello" })}`}
        action={
          <span className="flex flex-wrap items-center justify-center gap-2">
            <TrafficButton />
            <PipelineButton />
            <Button
              mutates
              requires={createTopic}
              onClick={() => void navigate({ to: "/c/$id/topics", search: { create: "1" } })}
            >
              Create topic
            </Button>
          </span>
        }
      >
        Generate demo traffic: this page produces orders and consumes them with two groups, one of which falls behind.
        Or start a pipeline with a connector, a SQL query and a queue, or create your own topic.
      </EmptyState>
    </Panel>
  );
}
