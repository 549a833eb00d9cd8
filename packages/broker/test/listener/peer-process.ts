/**
 * A peer in its own process, for tests that freeze and kill it. Prints its port and exits when standard input closes.
 */
import { newDescribeClusterResponse } from "@vitrine/protocol";
import { listen } from "../../src/listener/index.ts";

const { port } = await listen({
  listener: "peer",
  host: "127.0.0.1",
  port: 0,
  secret: process.argv[2] ?? "",
  handler: { submit: (_request, _from, reply) => reply(newDescribeClusterResponse({ clusterId: "child" })) },
});
process.stdin.on("end", () => process.exit(0)).resume();
process.stdout.write(`${port}\n`);
