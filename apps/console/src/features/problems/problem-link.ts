import type { LinkOptions } from "@tanstack/react-router";
import type { ProblemSymptom } from "@vitrine/api";
import { resourceLink } from "../../shell/resource-link.tsx";

const NAME_LENGTH_MAX = 20;

/** The page that shows a problem's error, and a label that completes "Open". */
export function problemLink(
  { kind, resource }: Pick<ProblemSymptom, "kind" | "resource">,
  id: string,
): { readonly label: string; readonly route: LinkOptions } {
  const { type, name } = resource;
  if (kind === "no-quorum") return { label: "the quorum", route: { to: "/c/$id/quorum", params: { id } } };
  if (kind === "replication-lowered")
    return { label: "the plan", route: { to: "/c/$id/reassignments", params: { id } } };
  if (kind === "jobs-failing")
    return {
      label: `the dead jobs of ${name}`,
      route: { to: "/c/$id/queues/$queue", params: { id, queue: name }, search: { tab: "dead" } },
    };
  // The graph lists which parts of the pipeline cannot be read.
  if (type === "cluster" && kind === "state-unknown")
    return { label: "the data flow", route: { to: "/c/$id/flow", params: { id } } };
  if (type === "cluster" && kind === "requests-rejected")
    return { label: "the clients", route: { to: "/c/$id/clients", params: { id } } };
  if (kind === "outage" || kind === "fault-rules")
    return { label: "the fault rules", route: { to: "/c/$id/clients", params: { id } } };
  const route = resourceLink(id, resource);
  if (type === "cluster") return { label: "the brokers", route };
  if (type === "service") return { label: "the service's page", route };
  // The title has the name too, and needs the room.
  const noun = type === "streams" ? "application" : type;
  return { label: name.length > NAME_LENGTH_MAX ? noun : `${noun} ${name}`, route };
}
