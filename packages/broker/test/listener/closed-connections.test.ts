/** A handler learns that a connection has closed, which ends its share sessions. */
import { once } from "node:events";
import { connect } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import { requestFrame, Inbox, Opened } from "./support.ts";

const opened = new Opened();
afterEach(() => opened.close());

test("SH6 a close is reported while a request waits, and at once to a later listener", async () => {
  const handler = new Inbox();
  const { port } = await opened.listen({ handler });
  const socket = connect(port, "127.0.0.1");
  await once(socket, "connect");
  socket.write(requestFrame(1));
  const { from } = (await handler.count(1))[0]!;
  const closed = new Promise<void>((resolve) => from.onClosed!(resolve));
  socket.destroy();
  await closed;
  const late = vi.fn<() => void>();
  from.onClosed!(late);
  expect(late).toHaveBeenCalledOnce();
});
