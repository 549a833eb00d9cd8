import { type GroupEvent, LiveTables } from "@vitrine/api";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { expect, test } from "vitest";
import { ViewEngine } from "../../../test/view-engine.ts";
import type { CoordinatedGroup, NodeGroups } from "../source.ts";
import { GroupFeed } from "./group-feed.ts";

test.each([
  [1, ["old-0", "billing"]],
  [200, ["billing"]],
])("a coordinator that loads %d abandoned groups reports the move of %j", async (length, expected) => {
  const groupIds = [...Array.from({ length }, (_, n) => `old-${n}`), "billing"];
  const groups: NodeGroups = {
    ids: () => [],
    loaded: () => [],
    takeChanged: () => new Set(),
    describe(groupId) {
      const members = groupId === "billing" ? [{ subscription: new Uint8Array() }] : [];
      return { groupId, members } as unknown as CoordinatedGroup;
    },
    onEvent(listener) {
      listener({ type: "loaded", groupIds });
      return () => {};
    },
  };
  const { groups: tracker, errors } = new LiveCluster({ engine: new ViewEngine(), version: "t", run: "r" });
  const { promise, resolve: onEvents } = Promise.withResolvers<readonly GroupEvent[]>();
  new GroupFeed({ tables: new LiveTables(), tracker, groups, selfId: 1, errors, onEvents }).stop();
  expect((await promise).map(({ group }) => group)).toEqual(expected);
});
