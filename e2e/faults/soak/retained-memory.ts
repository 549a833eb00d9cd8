/**
 * Measures a process's retained memory after garbage collection, through Node's inspector. All processes use the same
 * inspector port, so they are measured one at a time.
 */
import { waitFor } from "../../fixtures/cluster/cluster.ts";

const INSPECTOR = "http://127.0.0.1:9229/json/list";
const RETAINED_BYTES = "process.memoryUsage().heapUsed + process.memoryUsage().arrayBuffers";
const CLOSE = `process.getBuiltinModule("node:inspector").close()`;

/**
 * The main thread's heap and buffer bytes after a garbage collection. Throws if the inspector does not open, for
 * example because its port is in use.
 */
export async function retainedBytes(pid: number): Promise<number> {
  process.kill(pid, "SIGUSR1");
  const targets = await waitFor(
    async () => (await fetch(INSPECTOR)).json() as Promise<[{ webSocketDebuggerUrl: string }]>,
    {
      what: `process ${pid} to open its inspector`,
    },
  );
  const socket = new WebSocket(targets[0].webSocketDebuggerUrl);
  await waitForEvent(socket, "open");
  const owner = await evaluate(socket, "process.pid");
  if (owner !== pid) {
    socket.close();
    throw new Error(`inspector port 9229 is used by process ${owner} instead of ${pid}; close that inspector`);
  }
  await request(socket, "HeapProfiler.collectGarbage");
  const bytes = await evaluate(socket, RETAINED_BYTES);
  const closed = waitForEvent(socket, "close");
  void evaluate(socket, CLOSE);
  await closed;
  return bytes;
}

async function evaluate(socket: WebSocket, expression: string): Promise<number> {
  const { result } = (await request(socket, "Runtime.evaluate", { expression })) as { result: { value: number } };
  return result.value;
}

async function request(socket: WebSocket, method: string, params: object = {}): Promise<unknown> {
  const response = new Promise<MessageEvent>((resolve) => socket.addEventListener("message", resolve, { once: true }));
  socket.send(JSON.stringify({ id: 1, method, params }));
  return (JSON.parse(String((await response).data)) as { result: unknown }).result;
}

function waitForEvent(socket: WebSocket, event: "open" | "close"): Promise<void> {
  return new Promise((resolve) => socket.addEventListener(event, () => resolve(), { once: true }));
}
