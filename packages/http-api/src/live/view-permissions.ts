/** The permission of each live view, over WebSocket and SSE. */
import type { Problem, ViewSpec } from "@vitrine/api";
import { CLUSTER_RESOURCE, unreachable } from "@vitrine/core";
import { denialOf, type Identity, pageTokenLiveDenial } from "@vitrine/http-server";

/** null if the caller may open the view. Its rows are still filtered by the caller's visibility. */
export function viewDenial(identity: Identity, view: ViewSpec): Problem | null {
  return pageTokenLiveDenial(identity, `view ${view.kind}`) ?? aclDenial(identity, view);
}

function aclDenial(identity: Identity, view: ViewSpec): Problem | null {
  switch (view.kind) {
    case "clusters":
    case "cluster":
    case "events":
    case "problems":
    case "topics":
    case "all-topics":
    case "groups":
    case "transactions":
      return null;
    case "metrics":
    case "quorum":
    case "clients":
    case "client-errors":
    case "client-metrics":
    case "node":
      return denialOf(identity, "DESCRIBE", "CLUSTER", CLUSTER_RESOURCE);
    case "topic":
    case "partition":
      return denialOf(identity, "DESCRIBE", "TOPIC", view.topic);
    case "group":
      return denialOf(identity, "DESCRIBE", "GROUP", view.group);
    default:
      return unreachable(view);
  }
}
