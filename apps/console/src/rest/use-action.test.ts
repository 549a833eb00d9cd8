import { expect, test } from "vitest";
import { failure, showHook } from "../../test/page.ts";
import { pointInTimeStore } from "../live/point-in-time.ts";
import { useAction } from "./use-action.ts";

const sources = import.meta.glob<string>(["../**/*.{ts,tsx}", "!**/*.test.ts"], {
  query: "?raw",
  import: "default",
  eager: true,
});

function filesWith(pattern: RegExp): string[] {
  const files = Object.keys(sources).filter((file) => pattern.test(sources[file]!));
  return files.map((file) => file.replace(/^\.\.\//, "").replace(/^\.\//, "rest/")).toSorted();
}

test("nothing but an action can send a change", () => {
  expect(filesWith(/\b(useMutation|XMLHttpRequest|sendBeacon)\b/)).toEqual([]);
  expect(filesWith(/\bactionHttp\b/)).toEqual(["rest/http.ts", "rest/use-action.ts"]);
  // These bypass the type of `http`. Add a file only if it reads, or is called from an action's request.
  expect(filesWith(/new HttpClient\(|(?<![\w.])(fetch|sessionFetch)\(/)).toEqual([
    "access/session.ts",
    "features/lab/lab-runner.ts",
    "features/queues/queue-http.ts",
    "features/sql/sql-http.ts",
    "rest/http.ts",
    "rest/read-tagged.ts",
    "rest/search-records.ts",
    "rest/trace-record.ts",
    "shell/page-error.tsx",
  ]);
});

test("each action has its own id", () => {
  const ids = [...sources["./action-ids.ts"]!.matchAll(/"([\w.-]+)"/g)].map(([, id]) => id!);
  const others = Object.entries(sources).flatMap(([file, text]) => (file === "./action-ids.ts" ? [] : text));
  const uses = (id: string) => others.join().split(`"${id}"`).length - 1;
  // An id that a second action borrowed would leave that action without a scenario.
  expect(ids.filter((id) => uses(id) !== 1)).toEqual([]);
});

async function showAction(response: unknown) {
  const { page, result } = await showHook(
    () =>
      useAction({
        id: "cluster.label",
        request: (http) => http.json<{ name: string }>("PATCH", "/cluster"),
        done: ({ name }) => `Saved ${name}`,
        fields: { "/lock_ms": "5" },
      }),
    { http: { "PATCH /cluster": response } },
  );
  return { page, action: result };
}

test("two events before the next render run an action once", async () => {
  const { page, action } = await showAction({ name: "staging" });
  const { run } = action();
  await page.run(() => [run(), run()]);
  expect([page.writes.length, page.toasts]).toEqual([1, ["Saved staging"]]);
});

test("an error about a field is shown there in plain words", async () => {
  const errors = [{ pointer: "/lock_ms", detail: "must be >= 1000" }];
  const problem = { ...(await failure(422, "/lock_ms must be >= 1000")().json()), errors };
  const { page, action } = await showAction(() => Response.json(problem, { status: 422 }));
  await page.run(() => action().run());
  expect([action().fieldError("/lock_ms"), page.toasts]).toEqual(["Must be at least 1,000.", []]);
});

test("a view of the past changes nothing", async () => {
  const { page, action } = await showAction({});
  pointInTimeStore.setState({ pointInTime: { at: "-1m", offset: null, ts: null, error: null } });
  await page.run(() => action().run());
  expect([page.writes, page.toasts[0]]).toEqual([[], expect.stringMatching(/^Nothing was changed/)]);
});

test.each([".", ".."])("a request for the name %j is explained, and not sent to another route", async (name) => {
  const { page, result } = await showHook(() =>
    useAction({
      id: "group.delete",
      request: (http) => http.text("DELETE", `/groups/${name}/offsets`),
      done: () => null,
    }),
  );
  await page.run(() => result().run());
  expect([page.requests, page.toasts]).toEqual([[], [expect.stringContaining(`"${name}" cannot be part of a URL`)]]);
});
