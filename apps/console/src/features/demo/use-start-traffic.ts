import { useState } from "react";
import { demoTraffic } from "../../live/demo-traffic.ts";
import { useAction } from "../../rest/use-action.ts";

/** The top bar shows the traffic, and a toast shows why it has ended. The function is the same in every render. */
export function useStartTraffic(): () => void {
  const { run } = useAction({ id: "demo.traffic", request: (http) => demoTraffic.start(http), done: () => null });
  // Its options never change, so the first one serves.
  return useState(() => run)[0];
}
