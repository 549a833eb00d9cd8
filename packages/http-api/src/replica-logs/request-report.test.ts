import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { BrokerInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import type { NodeCalls } from "../accounts/api-security.ts";
import { requestReport } from "./request-report.ts";

const TOPIC = { name: "orders", topicId: "a/b" } as TopicInfo;
const QUERY = { partitions: "2,5", limit: 7 };
const NODE: NodeCalls = { isHttps: false, authorization: () => "Node secret", tlsOptions: () => ({ ca: undefined }) };

test("a report comes from the broker's HTTP listener, and a 404 is remembered until its epoch changes", async () => {
  let status: number | "disconnect" = 200;
  // The report describes the request.
  await using server = createServer(({ url, headers: { host, authorization }, socket }, response) => {
    if (status === "disconnect") socket.destroy();
    else response.writeHead(status, { connection: "close" }).end(JSON.stringify({ url, host, authorization }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const report = { url: "/replica-reports/a%2Fb?partitions=2%2C5&limit=7", host: `127.0.0.1:${port}` };
  const steps: [Partial<BrokerInfo>, NodeCalls | undefined, number | "disconnect", unknown][] = [
    [{}, undefined, 200, report],
    [{ host: "localhost", httpHost: "127.0.0.1" }, NODE, 200, { ...report, authorization: "Node secret" }],
    [{ httpPort: 0 }, undefined, 200, "unsupported"],
    [{}, undefined, "disconnect", null],
    [{}, undefined, 500, "unsupported"],
    [{}, undefined, 200, report],
  ];
  for (const [index, [fields, calls, responseStatus, expected]] of steps.entries()) {
    status = responseStatus;
    const broker = { id: 3, host: "127.0.0.1", httpPort: port, ...fields } as BrokerInfo;
    expect(await requestReport(calls, broker, TOPIC, QUERY), `step ${index}`).toEqual(expected);
  }
});
