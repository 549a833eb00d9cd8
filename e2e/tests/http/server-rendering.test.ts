import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

const IMPORTS = `
  import { connect } from "@vitrine/live-client/browser";
  import { useFeed, useLatest, useStatus, useTable, useTopics } from "@vitrine/live-client/react";
  import { createElement } from "react";
  import { renderToString } from "react-dom/server";
  import { scopeOf } from "../../../packages/live-client/src/snapshot-scope.ts";`;

const PAGE = `
  const cluster = connect("http://127.0.0.1:1", { token: () => process.exit(1) });
  const lamp = { topic: "stock", partition: 0, offset: 0, key: "lamp", value: 3 };
  const from = (kind) => ({ initial: { records: [lamp], cursor: "0:1", scope: scopeOf(kind, "stock", {}) } });
  const sameOrigin = connect();
  const Stock = () =>
    useFeed(cluster, "stock", from("history")).records[0].key +
    useLatest(sameOrigin, "stock", from("latest")).values.get("lamp") +
    useFeed(cluster, "stock", { ...from("history"), filter: { key: "desk" } }).records.length;
  function Page() {
    const { status, records } = useFeed(cluster, "chat", { from: -20 });
    const lists = [records, useTopics(cluster), useTable(cluster, "scores").rows];
    return [useStatus(cluster).state, status, lists.flat().length, useLatest(cluster, "stock").values.size].join(" ");
  }
  console.log(renderToString(createElement(Page)), renderToString(createElement(Stock)));`;

function run(program: string): string {
  const options = { cwd: import.meta.dirname, encoding: "utf8", timeout: 60_000 } as const;
  return execFileSync(process.execPath, ["--input-type=module", "-e", IMPORTS + program], options);
}

test("PC1 hooks render on the server, and the client neither connects nor keeps the process alive", () => {
  expect(run(PAGE)).toBe("connecting loading 0 0 lamp30\n");
});

test("CS8 the values of useLatest can be cloned at any size, unless copy is false", () => {
  const page = `
    import { types } from "node:util";
    const records = Array.from({ length: 10_001 }, (_, offset) => ({ partition: 0, offset, key: "k" + offset }));
    const initial = { records, cursor: "0:10001", scope: scopeOf("latest", "stock", {}) };
    const useValues = (options) => useLatest(connect(), "stock", { initial, ...options }).values;
    const Page = () => structuredClone(useValues()).size + " " + types.isProxy(useValues({ copy: false }));
    console.log(renderToString(createElement(Page)));`;
  expect(run(page)).toBe("10001 true\n");
});

test("useLatest's whole result can be cloned, and a disabled hook rejects writes", () => {
  const page = `
    function Page() {
      const results = [true, false].map((enabled) => useLatest(connect(), "stock", { enabled }));
      results[1].set("k", 1).catch(({ message }) => console.log(message));
      return results.map((result) => structuredClone(result).values.size + " " + typeof result.entry).join();
    }
    console.log(renderToString(createElement(Page)));`;
  expect(run(page)).toMatch(/^0 function,0 function\n.*enabled: false/);
});
