/** A misspelt name is rejected with the nearest valid one, because ignoring it would change the request. */
import { expect, onTestFinished, test } from "vitest";
import { serve } from "./harness.ts";
import { liveServer } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";

test.each([
  ["/live?veiw=cluster", "did you mean view?"],
  ["/topics?prefx=a", "did you mean prefix?"],
  ["/ws?token=secret", "this endpoint accepts no parameters"],
])("GET %s is rejected", async (path, hint) => {
  const server = await liveServer(new MemoryEngine());
  onTestFinished(() => server.close());
  expect(await (await fetch(server.url + path)).json()).toMatchObject({ status: 422, hint });
});

test("a field of a nested object is compared with that object's fields", async () => {
  const { send } = await serve();
  const partitions = [{ topic: "t", partition: 0, replicas: [1], partiton: 1 }];
  const { json } = await send("POST", "/reassignments", { partitions });
  expect(json).toMatchObject({ status: 422, hint: "did you mean partition?" });
});
