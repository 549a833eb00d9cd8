/** Requests are charged for their lists. The heap here admits 25,500 elements at once. */
import {
  ApiKey,
  newDescribeConfigsRequest,
  newDescribeGroupsRequest,
  newDescribeGroupsResponse,
} from "@vitrine/protocol";
import { afterEach, expect, test, vi } from "vitest";
import { skipWaits } from "../../../connect/test/skipped-waits.ts";
import { RequestMemory } from "../../src/listener/request-memory.ts";
import { Inbox, Opened } from "./support.ts";

const HEAP_BYTES = 28_050_000;
const opened = new Opened();
afterEach(async () => {
  vi.restoreAllMocks();
  await opened.close();
});

async function setUp() {
  const handler = new Inbox();
  const { port } = await opened.listen({ handler, limits: { heapBytes: HEAP_BYTES } });
  const describe = async (count: number) => {
    const client = await opened.client(port);
    const request = newDescribeGroupsRequest({ groups: Array<string>(count).fill("g") });
    return {
      client,
      outcome: client.request(ApiKey.DescribeGroups, 0, request).then(
        () => "response",
        () => "closed",
      ),
    };
  };
  const sizes = () => handler.seen.map(({ request }) => (request.body as { groups: string[] }).groups.length);
  const fits = vi.spyOn(RequestMemory.prototype, "fits");
  const untilOneWaits = () => expect.poll(() => fits.mock.results.some(({ value }) => value === false)).toBe(true);
  return { handler, port, describe, sizes, untilOneWaits };
}

test("a list that cannot fit closes the connection, and the log has the fix", async () => {
  const { describe, handler } = await setUp();
  expect([await (await describe(26_000)).outcome, handler.seen]).toEqual(["closed", []]);
  await opened.expectLogged(/lists need more than 13 MiB.*--max-old-space-size/);
});

test("DescribeConfigs is charged for the settings in its response", async () => {
  const { port, handler } = await setUp();
  const send = async (configurationKeys: string[] | null) => {
    const client = await opened.client(port);
    const resources = Array.from({ length: 3_000 }, () => ({ resourceType: 2, resourceName: "t", configurationKeys }));
    return client.request(ApiKey.DescribeConfigs, 1, newDescribeConfigsRequest({ resources })).catch(() => "closed");
  };
  void send(["retention.ms"]);
  await handler.count(1);
  expect([await send(null), handler.seen.length]).toEqual(["closed", 1]);
  // Its 3,000 resources count too, although each has a null array.
  expect(opened.logger.at(-1)).toMatch(/lists need more than/);
});

test("large requests take turns, and small ones pass them", async () => {
  const { describe, handler, sizes, untilOneWaits } = await setUp();
  await describe(25_000);
  await handler.count(1);
  const second = await describe(10_000);
  await untilOneWaits();
  await describe(1_000);
  await handler.count(2);
  expect(sizes()).toEqual([25_000, 1_000]);
  handler.seen[0]!.reply(newDescribeGroupsResponse());
  (await handler.count(3))[2]!.reply(newDescribeGroupsResponse());
  expect([await second.outcome, sizes()]).toEqual(["response", [25_000, 1_000, 10_000]]);
});

test("a request waits for at most 30 s", async () => {
  const { describe, handler, untilOneWaits } = await setUp();
  await describe(25_000);
  await handler.count(1);
  const { outcome } = await describe(10_000);
  await untilOneWaits();
  vi.spyOn(performance, "now").mockReturnValue(performance.now() + 30_000);
  expect(await outcome).toBe("closed");
  await opened.expectLogged(/left no memory within 30 s/);
});

test("the charge of a request that never gets a response ends after its connection", async () => {
  skipWaits();
  const { describe, handler, sizes } = await setUp();
  const { client } = await describe(25_000);
  await handler.count(1);
  client.close();
  await describe(20_000);
  await handler.count(2);
  expect(sizes()).toEqual([25_000, 20_000]);
});
