import { expect, test } from "vitest";
import { connect, latestStore } from "./browser.ts";
import { openQueue, worker } from "./queues.ts";

test.each([undefined, "/events", "./events"])("PC1 on a server, the URL %s fails only when it is used", async (url) => {
  const message = `requires a cluster URL such as http://localhost:8080, but got ${url ?? "nothing"}`;
  const [client, options] = [connect(url), { url: url ?? "/" }];
  const [queue, store] = [openQueue("mail", options), latestStore(client, "stock")];
  const listener = () => {};
  expect(store.getSnapshot().status).toBe("loading");
  for (const use of [
    () => client.subscribe("chat", listener),
    () => client.watchTable("scores", listener),
    () => store.subscribe(listener),
    () => worker("mail", listener, options),
  ])
    expect(use).toThrow(message);
  for (const call of [
    () => client.history("chat"),
    () => client.latest("stock"),
    () => client.produce("chat", { value: 1 }),
    () => queue.add({ value: 1 }),
    () => queue.receive(),
  ])
    await expect(call()).rejects.toThrow(message);
  client.close();
});
