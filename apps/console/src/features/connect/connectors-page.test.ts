import { screen } from "@testing-library/react";
import type { ConnectorSummary } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { alice } from "../../../test/fixtures.ts";
import { failure, show } from "../../../test/page.ts";
import type { ExpandedConnector, UnitState, ValidatedSetting } from "./connect-http.ts";
import { ConnectorsPage } from "./connectors-page.tsx";

const CONNECT = "/services/connect";
const connector = (states: UnitState[], written: number, config = {}): ExpandedConnector => ({
  info: { config: { "connector.class": "org.example.FileSink", ...config } },
  status: {
    type: "sink",
    connector: { state: "RUNNING", worker_id: "w" },
    tasks: states.map((state, id) => ({
      id,
      state,
      worker_id: `w${id}`,
      ...(state === "FAILED" && { trace: "disk full\n at x" }),
    })),
  },
  progress: states
    .map((_, task) => ({ task, read: 90 + task, written: written + task, skipped: 3 + task, lag: 20 + task }))
    .toReversed(),
});
const config = { name: "files", "db.password": "s3cret", "errors.deadletterqueue.topic.name": "dlq" };
const connectors = (written: number) => {
  const all = { files: connector(["RUNNING", "FAILED"], written, config), audit: connector(["PAUSED"], 50) };
  const own = Object.entries(all).flatMap(([name, { info, status }]) => [
    [`GET ${CONNECT}/connectors/${name}`, { ...info, type: status.type }],
    [`GET ${CONNECT}/connectors/${name}/status`, status],
  ]);
  return { [`GET ${CONNECT}/connectors`]: all, ...Object.fromEntries(own) };
};

test("a row sums its tasks, and has the rate since the previous poll", async () => {
  const page = await show(h(ConnectorsPage), { http: connectors(75) });
  page.respond(connectors(80));
  await page.pass(2_000);
  expect([page.text("connector-count"), ...page.table("connector-table").slice(1)]).toEqual([
    "2 connectors, 1 failed",
    "audit | Paused | 0 of 1 | 0 | 20 | 3 | FileSink |",
    "files | Failed | 1 of 2 | 5.0 | 41 | 7 | FileSink | disk full",
  ]);
});

test("the drawer has each task's own progress, hides secrets, and sends each action to its own route", async () => {
  const letter = (o: number, h: string[][]) =>
    JSON.stringify({ p: 0, o, v: btoa(`v${o}`), h: h.map(([name, value]) => [`__connect.errors.${name}`, value]) });
  const letters = [
    letter(4, []),
    letter(5, [
      ["topic", "orders"],
      ["partition", "2"],
      ["offset", "17"],
      ["exception.message", "not JSON"],
    ]),
  ];
  const http = {
    ...connectors(70),
    "GET /topics/dlq/records": () => new Response(letters.join("\n")),
    "POST /topics/dlq/resend": { resent: 2, skipped: [] },
    [`PUT ${CONNECT}/connectors/files/pause`]: {},
    [`DELETE ${CONNECT}/connectors/files`]: failure(409, "it could not clean up"),
    [`POST ${CONNECT}/connectors/files/restart`]: {},
  };
  const page = await show(h(ConnectorsPage), { url: "/?connector=files", http });
  expect(page.texts(/^connector-task-\d$/)).toEqual([
    "0 Running 90 read, 70 written, lag 20 3 skipped w0",
    "1 Failed 91 read, 71 written, lag 21 4 skipped w1 disk full",
  ]);
  expect(page.figures("connector-drawer")).toMatchObject({
    "db.password": "hidden",
    "connector.class": "org.example.FileSink",
  });
  expect(page.links("connector-group")).toEqual(["/groups/connect-files"]);
  expect(page.texts("dead-letter")).toEqual([
    "not JSON orders-2@17 v5 Resend",
    expect.stringMatching(/^No error details.* v4 Resend$/),
  ]);
  expect(page.all("dead-letter-send").map((button) => button.getAttribute("aria-disabled") !== "true")).toEqual([
    true,
    false,
  ]);
  await page.click("connector-pause");
  expect(page.lines("connector-act-states")).toEqual([
    "Connector Running Paused",
    "Task 0 Running Paused",
    "Task 1 Failed unchanged",
  ]);
  const { status } = connector(["PAUSED", "FAILED"], 70);
  page.respond({ [`GET ${CONNECT}/connectors/files/status`]: { ...status, connector: status.tasks[0] } });
  for (const step of ["connector-act-confirm", "connector-restart", "connector-act-confirm", "connector-delete"])
    await page.click(step);
  expect(page.toasts).toEqual(["Task 1 of files has failed: disk full", "Requested a restart of files"]);
  expect(page.has("delete-connector-force")).toBe(false);
  await page.fill("delete-connector-typed", "files");
  for (const step of ["confirm", "force", "confirm"]) await page.click(`delete-connector-${step}`);
  expect(page.writes.flat().filter((request) => !String(request).includes("dry_run"))).toEqual([
    `PUT ${CONNECT}/connectors/files/pause`,
    `POST ${CONNECT}/connectors/files/restart?includeTasks=true`,
    `DELETE ${CONNECT}/connectors/files`,
    `DELETE ${CONNECT}/connectors/files?force=true`,
  ]);
});

test("the form shows the main settings, masks passwords in the command, and creates or updates", async () => {
  const setting = (
    name: string,
    importance: "HIGH" | "LOW",
    type: string,
    errors: string[] = [],
  ): ValidatedSetting => ({
    definition: {
      name,
      type,
      required: false,
      default_value: null,
      importance,
      documentation: "",
      group: "",
      display_name: name,
    },
    value: { name, value: null, recommended_values: [], errors },
  });
  const validate = (_url: URL, { file }: { file?: string }) => ({
    error_count: file === "bad" ? 1 : 0,
    configs: [
      setting("file", "HIGH", "STRING", file === "bad" ? ["No such file"] : []),
      setting("pin", "LOW", "PASSWORD"),
      setting("batch", "LOW", "INT"),
    ],
  });
  const http = {
    ...connectors(70),
    [`PUT ${CONNECT}/connector-plugins/org.example.FileSink/config/validate`]: validate,
    [`POST ${CONNECT}/connectors`]: {},
  };
  const page = await show(h(ConnectorsPage), { http });
  for (const step of ["create-connector", "connector-paste"]) await page.click(step);
  const pasted = { "connector.class": "org.example.FileSink", file: "bad", pin: "1234", extra: "x" };
  await page.fill("connector-json", JSON.stringify({ name: "new", config: pasted }));
  await page.click("connector-json-apply");
  expect(
    screen.getAllByTestId<HTMLInputElement>(/^connector-setting-/).map(({ value, type }) => [value, type]),
  ).toEqual([
    ["bad", "text"],
    ["1234", "password"],
    ["x", "text"],
  ]);
  expect([page.disabledReason("connector-save"), page.text("connector-curl").includes("1234")]).toEqual([
    "Fix the invalid settings first.",
    false,
  ]);
  for (const [field, value] of Object.entries({ "setting-file": "good", "new-name": "added", "new-value": "y" }))
    await page.fill(`connector-${field}`, value);
  for (const step of [
    "connector-new-add",
    "Remove extra",
    "connector-save",
    "connector-audit",
    "connector-edit",
    "connector-save",
  ])
    await page.click(step);
  expect(page.writes.filter(([request]) => !request.endsWith("validate"))).toEqual([
    [
      `POST ${CONNECT}/connectors`,
      { name: "new", config: { ...pasted, name: "new", file: "good", extra: undefined, added: "y" } },
    ],
    [`PUT ${CONNECT}/connectors/audit/config`, { name: "audit", "connector.class": "org.example.FileSink" }],
  ]);
});

test("a user who is not an administrator sees the reported statuses", async () => {
  const files: ConnectorSummary = {
    name: "files",
    type: "sink",
    stale: false,
    state: "RUNNING",
    error: null,
    tasks: [
      { id: 0, state: "RUNNING", error: null },
      { id: 1, state: "FAILED", error: "disk full" },
    ],
    counts: { read: 90, written: 70, skipped: 3 },
    last_error: "not JSON",
    last_failed_record: { topic: "orders", partition: 2, offset: 17 },
    topics: ["orders", "audit"],
    dead_letter_topic: "dlq",
    group: "readers",
  };
  const http = {
    "GET /cluster/connectors": {
      warning: null,
      connectors: [{ ...files, name: "old", stale: true, tasks: [], counts: null }, files],
    },
  };
  const page = await show(h(ConnectorsPage), { http, user: alice("DESCRIBE CLUSTER") });
  expect(page.table("connector-table").slice(1)).toEqual([
    "old | Unknown | sink | – | – | not JSON",
    "files | Failed | sink | 70 | 3 | disk full",
  ]);
  await page.click("connector-files");
  expect(page.texts(/^connector-task-/)).toEqual(["0 Running", "1 Failed disk full"]);
  expect(page.links("connector-drawer").slice(0, 5)).toEqual([
    "/topics/orders?tab=messages&from=17&p=2&record=2:17",
    "/topics/orders",
    "/topics/audit",
    "/topics/dlq",
    "/groups/readers",
  ]);
});
