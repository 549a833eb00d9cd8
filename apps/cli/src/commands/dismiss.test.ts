import { ClusterApi } from "@vitrine/app-server/cluster-api";
import { expect, test } from "vitest";
import { dismissAtGateways } from "./dismiss.ts";

/** Each gateway is named after its response to a dismissal. */
async function dismiss(kind: string, ...statuses: number[]) {
  const asked: number[] = [];
  const api = new ClusterApi({ url: `https://gateway-${statuses[0]}`, token: null }, async (url, { method }) => {
    if (method === "GET") return Response.json({ problems: [{ id: "other", symptoms: [{ id: "p", kind }] }] });
    const status = Number(/\d{3}/.exec(url)![0]);
    asked.push(status);
    const problem = { type: "about:blank", title: "Failed", status, detail: `status ${status}` };
    return status === 204 ? new Response(null, { status }) : Response.json(problem, { status });
  });
  const others = statuses.slice(1).map((status) => api.at(`https://gateway-${status}`));
  return { warnings: await dismissAtGateways(api, others, "p"), asked };
}

test("a problem is dismissed at every gateway, with a warning for each that may still list it", async () => {
  expect(await dismiss("unexpected-exit", 404, 204, 403)).toEqual({
    asked: [404, 204, 403],
    warnings: [expect.stringMatching(/^https:..gateway-403 may still list problem p.*status 403/)],
  });
  await expect(dismiss("unexpected-exit", 409, 404)).rejects.toThrow("status 409");
});

test("a loss is dismissed once, because the controller stores that", async () => {
  expect(await dismiss("data-loss", 204, 204)).toEqual({ asked: [204], warnings: [] });
});
