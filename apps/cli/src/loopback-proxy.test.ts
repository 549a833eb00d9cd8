import { afterEach, expect, test, vi } from "vitest";
import { bypassProxyForLoopback } from "./loopback-proxy.ts";

const LOOPBACK = "localhost,127.0.0.1,::1,[::1]";
afterEach(() => void vi.unstubAllEnvs());

// Windows has one variable for both spellings.
test.skipIf(process.platform === "win32").each<[Record<string, string>, string, string]>([
  [{ NO_PROXY: "a.test" }, "", "a.test"],
  [{ HTTPS_PROXY: "http://proxy.test", NO_PROXY: "*" }, "", "*"],
  [{ HTTPS_PROXY: "http://proxy.test" }, LOOPBACK, LOOPBACK],
  [
    { http_proxy: "http://proxy.test", no_proxy: "a.test, b.test", NO_PROXY: "c.test" },
    `a.test,b.test,${LOOPBACK}`,
    `a.test,b.test,${LOOPBACK}`,
  ],
])("with %j, no_proxy is %j and NO_PROXY is %j", (env, lower, upper) => {
  for (const name of ["http_proxy", "https_proxy", "no_proxy"].flatMap((one) => [one, one.toUpperCase()]))
    vi.stubEnv(name, env[name] ?? "");
  bypassProxyForLoopback();
  expect([process.env["no_proxy"], process.env["NO_PROXY"]]).toEqual([lower, upper]);
});
