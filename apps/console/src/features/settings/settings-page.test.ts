import { createElement as h } from "react";
import { expect, test } from "vitest";
import { clusterView } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { parsePreferences } from "../../prefs/preferences.ts";
import { SettingsPage } from "./settings-page.tsx";

const views = { cluster: clusterView(undefined, { name: "staging", colour: "green" }) };

test("each control stores its own preference, and an unknown time zone is not stored", async () => {
  const page = await show(h(SettingsPage), { views });
  for (const control of ["theme-dark", "density-comfortable", "colour-red", "shortcuts"])
    await page.click(`setting-${control}`);
  for (const zone of ["Europe/Berlin", "Mars/Olympus"]) await page.fill("setting-zone", zone);
  expect(parsePreferences(localStorage.getItem("vitrine.preferences"))).toEqual({
    theme: "dark",
    density: "comfortable",
    colour: "red",
    shortcuts: false,
    zone: "Europe/Berlin",
    drawsLog: true,
  });
  expect(page.figures()).toMatchObject({ Vitrine: "1.2.3", "Cluster ID": "test" });
  expect([document.title, page.writes]).toEqual(["Settings · staging · Vitrine", []]);
});

test("the cluster's name and colour are saved only if they have changed", async () => {
  const page = await show(h(SettingsPage), { views, http: { "PATCH /cluster": {} } });
  expect(page.disabledReason("cluster-label-save")).toBe("No changes to save.");
  await page.click("setting-cluster-colour-none");
  await page.click("cluster-label-save");
  await page.fill("cluster-label-name", " production ");
  await page.click("cluster-label-save");
  expect(page.writes.map(([, body]) => body)).toEqual([{ colour: null }, { name: "production", colour: null }]);
  expect(page.text("cluster-label-curl-kafka")).toMatch(/name=production --delete-config vitrine.cluster.colour$/);
});
