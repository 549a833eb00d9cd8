import { createElement as h, Fragment } from "react";
import { expect, test } from "vitest";
import { ago, clusterView } from "../../test/fixtures.ts";
import { show } from "../../test/page.ts";
import { ClusterRedirect } from "../features/start/cluster-redirect.tsx";
import { publish } from "../live/store.ts";
import { Button } from "../ui/button.tsx";
import { ReadOnlyBadge } from "./read-only.tsx";
import { sameSectionUrl } from "./use-clusters.ts";

const up = {
  state: "up",
  brokers: 3,
  brokers_active: 2,
  attached: true,
  read_only: false,
  colour: null,
  down_since_ms: null,
  reason: null,
};
const staging = { ...up, name: "staging", path: "/clusters/staging/", cluster_id: "s1" };
const here = { ...up, name: "local", path: "/", cluster_id: null };
const served = (...data: object[]) => ({ "GET /clusters": { data } });

test("the start page offers the other clusters while its own is down, and opens it when it responds", async () => {
  const down = { ...here, state: "down", down_since_ms: ago(45), reason: "connection refused" };
  const page = await show(h(ClusterRedirect), { url: "/start", http: served(staging, down) });
  expect(page.text("cluster-down")).toMatch(/^local is not responding/);
  expect(page.texts(/^cluster-(staging|local)$/)).toEqual([
    "staging Apache Kafka, 2 of 3 brokers",
    "local Down for 45 s: connection refused",
  ]);
  expect(page.links("cluster-choice")).toEqual(["/clusters/staging/c/s1", "/"]);
  await page.push({ cluster: clusterView(undefined, { cluster_id: "test" }) });
  expect(page.url).toBe("");
});

test("the start page tells a gateway that refuses the browser from one that is down", async () => {
  const page = await show(h(ClusterRedirect));
  await page.run(() => publish({ link: { state: "refused", detail: "No session." } }));
  expect(page.text()).toMatch(/^Not signed in No session\./);
  await page.run(() => publish({ link: { state: "lost" } }));
  expect(page.text()).toMatch(/^The gateway is not responding/);
});

test("only this page's own read-only cluster disables its changes", async () => {
  const bar = h(Fragment, null, h(ReadOnlyBadge), h(Button, { mutates: true }, "Delete"), h(Button, null, "Copy"));
  const page = await show(bar, { http: served(staging, { ...here, read_only: true }) });
  expect([page.disabledReason("Delete"), page.disabledReason("Copy")]).toEqual([
    expect.stringContaining("--read-only"),
    null,
  ]);
  await page.poll(served({ ...staging, read_only: true }, here));
  expect([page.disabledReason("Delete"), page.has("read-only")]).toEqual([null, false]);
});

test("switching clusters keeps the section, but not the resource", () => {
  expect(sameSectionUrl(staging, "/clusters/a/c/a1/topics/orders/p/2")).toBe("/clusters/staging/c/s1/topics");
});
