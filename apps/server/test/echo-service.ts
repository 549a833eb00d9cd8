/**
 * A test service that responds with its process id and the request. It crashes on request, and fails to start if its
 * bootstrap host is "nowhere". With "stuck", it never finishes closing. With "deferring", it has deferred work,
 * which it logs, and with "declining", that work fails.
 */
import { createServiceServer } from "@vitrine/http-server";
import { runService } from "../src/services/run-service.ts";

runService(async ({ bootstrap, access }, _onWork, _setReporter, deferWork) => {
  if (bootstrap[0]?.host === "nowhere") throw new Error("there is no cluster at nowhere");
  const app = createServiceServer({
    access,
    bodyBytesMax: 1024 * 1024,
    contentType: "application/json",
    serialize: (body) => JSON.stringify(body),
    routedPath: (path) => path,
  });
  if (bootstrap[0]?.host === "stuck") app.addHook("onClose", () => new Promise(() => {}));
  if (bootstrap[0]?.host === "deferring") deferWork(async () => void process.stdout.write("work\n"));
  if (bootstrap[0]?.host === "declining") deferWork(() => Promise.reject(new Error("the work is not ours")));
  app.post("/health", { config: { permission: "public", skipsBodyGuard: true } }, () => ({ pid: process.pid }));
  return app.post("/*", { config: { skipsBodyGuard: true } }, ({ url, body }) => {
    if (url === "/crash") process.exit(3);
    process.stdout.write(`${url}\n`);
    return { pid: process.pid, url, body };
  });
});
