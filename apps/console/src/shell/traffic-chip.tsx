import { Square } from "lucide-react";
import { useStore } from "zustand";
import { formatCompact } from "../format/numbers.ts";
import { demoTraffic, trafficStore, trafficTopic } from "../live/demo-traffic.ts";
import { Button } from "../ui/button.tsx";
import { TopicLink } from "./links.tsx";

/** Shows on every page that demo traffic is running, with a button that stops it. */
export function TrafficChip() {
  const { running, written } = useStore(trafficStore);
  if (!running) return null;
  return (
    <span className="flex items-center gap-1.5 text-xs" data-testid="traffic">
      <TopicLink
        topic={trafficTopic}
        className="link num max-md:sr-only"
        title="This tab produces to the topic and consumes it with two groups until you stop the traffic or close the tab."
      >
        {formatCompact(written)} produced
      </TopicLink>
      <Button
        size="small"
        icon={<Square aria-hidden size={11} />}
        onClick={() => demoTraffic.stop()}
        data-testid="traffic-stop"
      >
        <span>
          Stop<span className="max-sm:sr-only"> traffic</span>
        </span>
      </Button>
    </span>
  );
}
