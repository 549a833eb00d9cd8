/** The routes of Streams applications, on status topics whose instances all report different figures. */
import type { StreamsDetail, StreamsList } from "@vitrine/api";
import { expect, test } from "vitest";
import { statusReport } from "../../monitoring/test/streams-reports.ts";
import { serve } from "./harness.ts";

test("each application is summarized and described from its own status topic", async () => {
  const { send } = await serve();
  const INSTANCES = { shop: [1, 2], audit: [2], idle: [] };
  for (const name of ["orders", "-streams-status"]) await send("PUT", `/topics/${name}`);
  for (const [id, instances] of Object.entries(INSTANCES)) {
    await send("PUT", `/topics/${id}-streams-status`);
    for (const instance of instances)
      await send("POST", `/topics/${id}-streams-status/records`, { value: statusReport(instance) });
  }
  const get = async <Body>(url: string) => (await send("GET", url)).json as Body;
  const listed = async (query = "") =>
    (await get<StreamsList>(`/streams${query}`)).data.map((row) => [row.application_id, row.state, row.live_instances]);
  expect(await listed()).toEqual([
    ["audit", "running", 1],
    ["idle", "unknown", 0],
    ["shop", "running", 2],
  ]);
  expect(await listed("?limit=1")).toEqual([["audit", "running", 1]]);
  for (const [id, instances] of Object.entries(INSTANCES)) {
    const detail = await get<StreamsDetail>(`/streams/${id}`);
    expect(detail.application_id).toBe(id);
    expect(new Set(detail.instances.map(({ host }) => host))).toEqual(new Set(instances.map((at) => `host-${at}`)));
  }
  expect(await get("/streams/orders")).toMatchObject({ status: 404, detail: expect.stringContaining("application") });
});
