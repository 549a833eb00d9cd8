/**
 * `vitrine gateway`: HTTP, WebSocket and the console for a Vitrine cluster that runs elsewhere, without process
 * control.
 */
import { dirname, resolve } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { exitAfterFatalError } from "../fatal-exit.ts";
import { errorCodeOf, failCommand } from "../outcome.ts";
import { portErrorMessage } from "../layout/ports.ts";
import { environmentSettings } from "../node/config.ts";
import { reportReplacements, RESTART_COMMAND } from "../replaced-installation.ts";
import { topicCheck } from "../secure/node-access.ts";
import { checkRequiredSettings, securityNamesIn, storeRequiredSettings } from "../secure/required-settings.ts";
import { authenticationBypass } from "../secure/secure-settings.ts";
import { onShutdown } from "../up/shutdown-triggers.ts";
import { openGatewayServices, planGateway, type RawGatewayOptions } from "./gateway-plan.ts";
import { openGateway } from "./wire.ts";

/** Open streams and unreachable brokers must not block the shutdown. */
const STOP_WITHIN_MS = 10_000;

export async function startGateway(raw: RawGatewayOptions): Promise<void> {
  const plan = planGateway(raw);
  if (!plan.ok) return failCommand(plan.message);
  const { start, url } = plan.value;
  // A gateway has no data directory, and reads variables only with a file.
  const stateDir = raw.config === undefined ? null : `${resolve(raw.config)}.state`;
  const security = new Map(Object.entries(start.security ?? {}));
  const present = securityNamesIn(security);
  // The second is a host's directory, if `vitrine host` ran this gateway before.
  for (const dir of stateDir === null ? [] : [stateDir, dirname(stateDir)]) {
    const kept = checkRequiredSettings(dir, present);
    if (!kept.ok) return failCommand(kept.message);
  }
  const bypass = raw.insecure ? null : authenticationBypass(security, "gateway");
  if (bypass !== null) return failCommand(bypass);
  const { host, port } = start.options;
  const warn = (message: string) => process.stderr.write(`vitrine: ${message}\n`);
  reportReplacements(RESTART_COMMAND, warn);
  const services = await openGatewayServices(plan.value, null, warn);
  try {
    const gateway = await openGateway({
      start: { ...start, services: services?.addresses ?? {} },
      processControl: null,
      serviceReports: services?.reports,
      onFatal: exitAfterFatalError,
    });
    onShutdown(async () => {
      setTimeout(() => process.exit(0), STOP_WITHIN_MS).unref();
      await Promise.all([services?.close(), gateway.close()]);
    }, "npx");
    const required = present.filter((name) => environmentSettings(process.env).has(name));
    if (stateDir !== null) storeRequiredSettings(stateDir, required, warn);
    process.stdout.write(`The gateway is listening on ${gateway.url}\n`);
    void gateway.following.then(() => services?.watchForWork(topicCheck(url, start)));
  } catch (error) {
    await services?.close();
    const code = errorCodeOf(error);
    failCommand(
      code === ""
        ? `The gateway cannot start: ${errorMessageOf(error)}`
        : portErrorMessage({ name: "gateway", port }, host, code),
    );
  }
}
