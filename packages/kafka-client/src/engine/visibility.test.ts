import type { Action } from "@vitrine/core";
import { expect, test } from "vitest";
import { type Visibility, visibleActions } from "./visibility.ts";

const visibility: Visibility = {
  canSee: (type, name) => type === "group" || name === "orders-1",
  seesCluster: true,
  seesClusterConfig: true,
};

test.each(["offset of TOPIC-0", "start offset of TOPIC-0", "start offsets of TOPIC"])(
  "the audit field '%s' is shown only to a caller that may see the topic",
  (template) => {
    const changes = ["orders-1", "orders-2"].map((topic) => ({
      of: "group" as const,
      name: "billing",
      field: template.replace("TOPIC", topic),
      before: "stored",
      after: null,
    }));
    const by = { principal: "User:admin", via: "kafka", address: null, software: null } as const;
    const action: Action = { id: 1, timeMs: 0, type: "alter-group-offsets", by, changes, more: 0 };
    expect(visibleActions(visibility, "User:alice", [action])).toEqual([{ ...action, changes: [changes[0]] }]);
  },
);
