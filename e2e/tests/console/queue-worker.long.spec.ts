/** `/queues.js` in a page of another origin. */
import { expect, test } from "@playwright/test";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { type FileServer, startFileServer } from "../../fixtures/connect/file-server.ts";

let site: FileServer;
let cluster: RunningCluster;

const html = () => `<!doctype html><output></output>
  <script type="module">
    import { openQueue, RejectError, worker } from "${cluster.url}/queues.js";
    const [url, queue] = ["${cluster.url}", location.search.slice(1)];
    await openQueue(queue, { url }).add(["reject", "retry", "accept"].map((value) => ({ value })));
    const accepted = [];
    const handler = ({ value, deliveryCount }) => {
      if (value === "reject") throw new RejectError("invalid");
      if (value === "retry" && deliveryCount === 1) throw new Error("busy");
    };
    const onAccepted = (job) => accepted.push(job.value + job.deliveryCount) === 2 && running.stop();
    const running = worker(queue, handler, { url, concurrency: 2, onAccepted });
    await running.done;
    document.querySelector("output").textContent = accepted.sort().join();
  </script>`;

test.beforeAll(async () => {
  site = await startFileServer(html);
  cluster = await startCluster({ args: ["--brokers", "1", "--allow-origin", `http://localhost:${site.port}`] });
});
test.afterAll(async () => {
  await cluster?.stop();
  await site?.[Symbol.asyncDispose]();
});

for (const transport of ["websocket", "http"])
  test(`WK9 a page adds and processes jobs over ${transport}`, async ({ page }) => {
    let frames = "";
    if (transport === "http") await page.routeWebSocket(/ws$/, (socket) => socket.close());
    page.on("websocket", (socket) => socket.on("framereceived", ({ payload }) => (frames += String(payload))));
    await page.goto(`http://localhost:${site.port}/worker.html?${transport}`);
    await expect(page.getByRole("status")).toHaveText("accept1,retry2", { timeout: 60_000 });
    expect(frames.includes('"t":"acknowledged"')).toBe(transport === "websocket");
    await expect.poll(() => cluster.json(`/queues/${transport}`)).toMatchObject({ accepted: 2, dead: 1 });
  });
