import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

const PAGE = `
  import { connect } from "@vitrine/live-client/browser";
  import { useFeed, useLatest, useRecords, useStatus, useTable, useTopics } from "@vitrine/live-client/react";
  import { createElement } from "react";
  import { renderToString } from "react-dom/server";
  import { scopeOf } from "../../../packages/live-client/src/snapshot-scope.ts";

  const cluster = connect("http://127.0.0.1:1", { token: () => process.exit(1) });
  const lamp = { topic: "stock", partition: 0, offset: 0, key: "lamp", value: 3 };
  const from = (kind) => ({ initial: { records: [lamp], cursor: "0:1", scope: scopeOf(kind, "stock", {}) } });
  const sameOrigin = connect();
  const Stock = () =>
    useRecords(cluster, "stock", from("history"))[0].key +
    useLatest(sameOrigin, "stock", from("latest")).values.get("lamp") +
    useRecords(cluster, "stock", { ...from("history"), filter: { key: "desk" } }).length;
  function Page() {
    const { status, records } = useFeed(cluster, "chat", { from: -20 });
    const lists = [records, useRecords(cluster, "chat"), useTopics(cluster), useTable(cluster, "scores")];
    return [useStatus(cluster).state, status, lists.flat().length, useLatest(cluster, "stock").values.size].join(" ");
  }
  console.log(renderToString(createElement(Page)), renderToString(createElement(Stock)));`;

test("PC1 hooks render on the server, and the client neither connects nor keeps the process alive", () => {
  const options = { cwd: import.meta.dirname, encoding: "utf8", timeout: 60_000 } as const;
  expect(execFileSync(process.execPath, ["--input-type=module", "-e", PAGE], options)).toBe(
    "connecting loading 0 0 lamp30\n",
  );
});
