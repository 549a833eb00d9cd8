import { clusterSecurity, listen, type LoginGuard } from "@vitrine/broker/listener";
import { LEVEL_MAX, PREVIOUS_RELEASE, type ReleaseReport, VERSION } from "@vitrine/core";
import { ClientConnection } from "@vitrine/kafka-connections";
import { jsonTag, newDescribeClusterResponse, RELEASES_TAG } from "@vitrine/protocol/types";
import { expect, onTestFinished, test } from "vitest";
import { GuardedNetwork, nodeUser } from "./guarded-network.ts";
import { checkPeerReleases } from "./peer-releases.ts";

const secret = "secret";
const ACCESS = { auth: { user: nodeUser(1), secret }, tls: () => null };

type Response = Partial<ReleaseReport> | "no report" | "close" | "silence";

/** The peer listener of node 2. */
async function peer(respond: () => Response, guard?: LoginGuard) {
  const listener = await listen({
    host: "127.0.0.1",
    port: 0,
    listener: "peer",
    security: clusterSecurity({ secret, ...(guard && { guard }) }),
    handler: {
      submit(_request, _from, reply) {
        const response = respond();
        if (response === "silence") return;
        if (response === "close") return reply(response);
        const tags = response === "no report" ? [] : [jsonTag(RELEASES_TAG, { level: 1, connected: [], ...response })];
        reply(newDescribeClusterResponse({ unknownTags: tags }));
      },
    },
  });
  onTestFinished(() => {
    listener.isolate(true);
    return listener.close();
  });
  return { listener, endpoint: { nodeId: 2, host: listener.host, port: listener.port } };
}

const oldService = { role: "sql", name: "10.0.0.1", release: "0.5.0" } as const;

test.each<[Response, string | null]>([
  [{ release: VERSION }, null],
  [{ release: PREVIOUS_RELEASE }, null],
  [{ release: "0.10.0" }, null],
  [{ release: "0.5.12" }, `node 2 runs 0.5.12, but ${VERSION} can run only beside ${PREVIOUS_RELEASE} or newer`],
  ["no report", "node 2 runs 0.3.0 or earlier"],
  [{ release: PREVIOUS_RELEASE, connected: [oldService] }, "sql 10.0.0.1 runs 0.5.0"],
  [{ release: VERSION, rejected: [oldService] }, null],
  [{ release: "9.0.0", level: LEVEL_MAX + 1 }, "Install 9.0.0, which node 2 runs"],
  ["close", null],
  ["silence", null],
])("RG1 a start beside a voter that responds with %j fails with %s", async (response, message) => {
  const { endpoint } = await peer(() => response);
  const outcome = await checkPeerReleases({ nodeId: 1, dataDir: "data", voters: [endpoint] }, ACCESS);
  expect(outcome).toEqual(message && expect.stringContaining(message));
});

/** Node 1, which knows no addresses yet, and node 2, which runs `state.release`. */
async function guardedNode(release: string) {
  const state = { release, asked: 0, rejected: [] as [number, string][] };
  const { endpoint } = await peer(() => {
    state.asked++;
    return state.release === "starting" ? "close" : { release: state.release };
  });
  const network = new GuardedNetwork({
    ...ACCESS,
    clientId: "node-1",
    logger: () => {},
    onRejected(releases) {
      state.rejected = [...releases];
      own.listener.endRevoked("its release is too old");
    },
  });
  onTestFinished(() => network.close());
  const own = await peer(() => "close", network);
  const logIn = (user: string) => ClientConnection.open({ ...own.endpoint, auth: { user, secret } });
  return { state, endpoint, network, logIn };
}

test("RG2 RG3 a node whose login names no release is asked until it responds, and rejected until upgraded", async () => {
  const { state, endpoint, network, logIn } = await guardedNode("starting");
  network.setEndpoints([endpoint]);
  for (const user of [nodeUser(2), "gateway"]) (await logIn(user)).close();
  expect(state.asked).toBe(0);
  const connection = await logIn("node-2");
  await expect.poll(() => state.asked).toBeGreaterThan(1);
  state.release = "0.5.0";
  await connection.whenEnded();
  await expect(logIn("node-2")).rejects.toThrow("node 2 runs 0.5.0");
  await expect(logIn("node-3@0.5.0")).rejects.toThrow("node 3 runs 0.5.0");
  expect(state.rejected).toEqual([[2, "0.5.0"]]);

  state.release = PREVIOUS_RELEASE;
  await expect.poll(() => state.rejected, { timeout: 10_000 }).toEqual([]);
  (await logIn("node-2")).close();
});

test("RG3 a node that logged in before its address was known is disconnected once it is reached", async () => {
  const { state, endpoint, network, logIn } = await guardedNode("0.5.0");
  const connection = await logIn("node-2");
  network.setEndpoints([endpoint]);
  network.probe(2);
  await connection.whenEnded();
  expect(state.rejected).toEqual([[2, "0.5.0"]]);

  const request = { apiKey: 60, apiVersion: 0, clientId: null, body: { includeClusterAuthorizedOperations: false } };
  const result = await new Promise((resolve) => network.request(2, "control", request, 1_000, resolve));
  expect(result).toMatchObject({ ok: false });
});
