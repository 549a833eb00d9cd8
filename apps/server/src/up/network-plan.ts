/** Decides the listeners and the security of a start. Each part is loaded only if an option or a setting needs it. */
import { hostname } from "node:os";
import { readWorkerProperties } from "../properties-file.ts";
import { brokerSlots } from "../data-directory/cluster-file.ts";
import { isListenerVariable } from "../layout/broker-listeners.ts";
import { reachable } from "../layout/layout.ts";
import type { ListenerPlan } from "../layout/listener-plan.ts";
import { isSettingVariable } from "../node/setting-variables.ts";
import { failure, type Outcome } from "../outcome.ts";
import type { ClusterSecurity, SecurityRequest } from "../secure/cluster-security.ts";
import { checkRequiredSettings, securityNamesIn } from "../secure/required-settings.ts";
import {
  authenticationBypass,
  planSecureSettings,
  securesAnything,
  securitySettingsIn,
} from "../secure/secure-settings.ts";
import type { Progress } from "./progress.ts";
import type { UpOptions } from "./up-options.ts";

const LOOKUP_WITHIN_MS = 6_000;

export interface NetworkPlan {
  /** null for the default: one client listener per broker, advertised as it is bound. */
  readonly listeners: ListenerPlan | null;
  readonly isSecured: boolean;
  /** The security settings that the next start must set again. */
  readonly requiredSettings: readonly string[];
  /** Writes the security files, so call it only once the start is certain. Resolves with null if nothing is secured. */
  openSecurity(): Promise<Outcome<ClusterSecurity | null>>;
}

/** In a container, the loopback ports are private to it, and other code decides whether to open them (CV8). */
export async function planNetwork(
  options: UpOptions,
  directory: SecurityRequest["directory"],
  { warn }: Pick<Progress, "warn">,
  { isContainer = false } = {},
): Promise<Outcome<NetworkPlan>> {
  const hasSettings = Object.keys(process.env).some(isSettingVariable);
  const config = hasSettings ? await import("../node/config.ts") : null;
  const given = config?.environmentSettings(process.env) ?? new Map<string, string>();
  const worker = readWorkerProperties(options.connectConfig);
  if (!worker.ok) return worker;
  const securityNames = securityNamesIn(given, worker.value);
  // `--no-secure` already states that protection ends.
  const kept = options.secure === false ? null : checkRequiredSettings(directory.path, securityNames);
  if (kept?.ok === false) return kept;
  const secure = directory.cluster.isSecured ? planSecureSettings(given, worker.value) : null;
  if (secure?.ok === false) return secure;
  const properties = new Map([...given, ...Object.entries(secure?.value.settings ?? {})]);
  const bypass = options.insecure || isContainer ? null : authenticationBypass(properties, "up");
  if (bypass !== null) return failure(bypass);
  const listeners = await listenersFor(options, properties, brokerSlots(directory.cluster));
  if (!listeners.ok) return listeners;
  const isSecured = securesAnything(properties);
  const openSecurity: NetworkPlan["openSecurity"] = async () => {
    if (!isSecured) return { ok: true, value: null };
    if (secure === null) {
      const [gatewaySettings, urlHost] = [securitySettingsIn(given), reachable(options.host)];
      return { ok: true, value: { nodeSettings: () => ({}), gatewaySettings, urlHost, managed: null } };
    }
    for (const warning of secure.value.warnings) warn(warning);
    const { openClusterSecurity } = await import("../secure/cluster-security.ts");
    return openClusterSecurity({ options, directory, listeners: listeners.value, given, plan: secure.value, warn });
  };
  const requiredSettings = isSecured ? securityNames : [];
  return { ok: true, value: { listeners: listeners.value, isSecured, requiredSettings, openSecurity } };
}

async function listenersFor(
  { host, advertisedHost }: UpOptions,
  properties: ReadonlyMap<string, string>,
  brokerCount: number,
): Promise<Outcome<ListenerPlan | null>> {
  const hasSettings = Object.keys(process.env).some(isListenerVariable);
  if (!hasSettings && advertisedHost === null && reachable(host) === host) return { ok: true, value: null };
  const { planResolvableListeners } = await import("../layout/listener-plan.ts");
  return planResolvableListeners({ properties, host, advertisedHost, hostname: hostname(), brokerCount }, resolves);
}

/** A lookup that times out counts as successful. */
async function resolves(name: string): Promise<boolean> {
  const { lookup } = await import("node:dns/promises");
  const isFound = lookup(name).then(
    () => true,
    () => false,
  );
  return Promise.race([isFound, new Promise<boolean>((done) => setTimeout(done, LOOKUP_WITHIN_MS, true).unref())]);
}
