/** The number of requests that live views send to a polled cluster. */
import { ContainedErrors } from "@vitrine/core";
import type { CallResult } from "@vitrine/kafka-client/engine";
import { LiveCluster } from "../live-cluster.ts";
import { PolledFeed } from "./polled-feed.ts";
import {
  ApiKey,
  type ListOffsetsRequest,
  newDescribeGroupsResponse,
  newDescribeLogDirsResponse,
  newDescribeQuorumResponse,
  newFindCoordinatorResponse,
  newListGroupsResponse,
  newListOffsetsResponse,
  newOffsetFetchResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { ViewEngine } from "../../../test/view-engine.ts";

const GROUPS = 2_000;
const PARTITIONS = 10_000;

/** Responds immediately, and counts the requests. */
class CountingEngine extends ViewEngine {
  readonly requested = new Map<number, number>();
  partitionsRequested = 0;

  override call<Body>(apiKey?: number, body?: unknown): Promise<CallResult<Body>> {
    const key = apiKey ?? -1;
    this.requested.set(key, (this.requested.get(key) ?? 0) + 1);
    if (key === ApiKey.ListOffsets)
      for (const { partitions } of (body as ListOffsetsRequest).topics) this.partitionsRequested += partitions.length;
    return Promise.resolve({ ok: true, body: this.#respond(key) as Body, servedBy: 1 });
  }

  get total(): number {
    return [...this.requested.values()].reduce((sum, count) => sum + count, 0);
  }

  #respond(apiKey: number): object {
    switch (apiKey) {
      case ApiKey.ListGroups: {
        const group = (at: number) => ({
          groupId: `g${at}`,
          protocolType: "consumer",
          groupState: "Stable",
          groupType: "",
        });
        return newListGroupsResponse({ groups: Array.from({ length: GROUPS / 3 }, (_, at) => group(at)) });
      }
      case ApiKey.FindCoordinator:
        return newFindCoordinatorResponse({ nodeId: 1 });
      case ApiKey.DescribeGroups: {
        const empty = { memberAssignment: [], members: [], authorizedOperations: 0 };
        const row = { groupId: "g", groupState: "Empty", protocolType: "consumer", protocolData: "", ...empty };
        return newDescribeGroupsResponse({ groups: [{ errorCode: 0, errorMessage: null, ...row }] });
      }
      case ApiKey.OffsetFetch:
        return newOffsetFetchResponse();
      case ApiKey.DescribeLogDirs:
        return newDescribeLogDirsResponse();
      case ApiKey.DescribeQuorum:
        return newDescribeQuorumResponse();
      default:
        return newListOffsetsResponse();
    }
  }
}

test("polling 10,000 partitions and 2,000 groups takes 5 requests per broker and 4 for each of 50 groups", async () => {
  const engine = new CountingEngine();
  for (let at = 0; at < 100; at++) engine.create(`topic-${at}`, PARTITIONS / 100);
  engine.create("__consumer_offsets", 50);
  const errors = new ContainedErrors({ nowMs: () => 0 });
  const cluster = new LiveCluster({ engine, version: "t", run: "r", errors });
  const feed = new PolledFeed({ cluster, engine });
  feed.begin();
  // Rounds do not overlap.
  feed.second();
  await expect.poll(() => engine.requested.get(ApiKey.OffsetFetch)).toBe(50);
  await expect.poll(() => engine.requested.get(ApiKey.DescribeGroups)).toBe(50);
  expect(engine.partitionsRequested).toBe(3 * (PARTITIONS + 50));
  expect(engine.total).toBeLessThanOrEqual(5 * 3 + 1 + 4 * 50);
  expect(errors.counts.size).toBe(0);
});
