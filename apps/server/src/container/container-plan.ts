/** Translates the settings of the `apache/kafka` image into a one-broker `vitrine up`. No I/O. */
import { editDistance } from "@vitrine/core";
import { checkSetting, nearestSetting, unknownSettingMessage } from "../node/config.ts";
import { type Outcome, failure } from "../outcome.ts";
import type { ImageSettings } from "./image-settings.ts";
import { NODE_SETTINGS, type NodePlan, planNode } from "./node-plan.ts";

export interface ContainerPlan extends NodePlan {
  /** Settings for the broker, by Kafka's names. */
  readonly properties: ReadonlyMap<string, string>;
  /** The variables that have no effect. */
  readonly ignored: readonly string[];
}

/** Ignoring one of these would remove a protection that the user asked for. */
const UNSUPPORTED: ReadonlyMap<string, string> = new Map([
  ["create.topic.policy.class.name", "Vitrine cannot run Java plugins"],
  ["alter.config.policy.class.name", "Vitrine cannot run Java plugins"],
]);

/**
 * Images, Java plugins and Kubernetes put many other names into `KAFKA_*`, such as KAFKA_HEAP_OPTS and
 * KAFKA_SERVICE_HOST, so only a name that is almost a setting's is rejected.
 */
const isMisspelling = (name: string, nearest: string) => editDistance(name, nearest) <= (name.length < 12 ? 1 : 2);

export function planContainer(settings: ImageSettings, hasAdvertisedHost: boolean): Outcome<ContainerPlan> {
  const node = planNode(settings);
  if (!node.ok) return node;

  const properties = new Map<string, string>();
  const ignored: string[] = [];
  for (const [name, { value, source }] of settings) {
    if (NODE_SETTINGS.has(name)) continue;
    const reason = UNSUPPORTED.get(name);
    if (reason !== undefined) return failure(`${source} is not supported: ${reason}. Remove it to start without it.`);
    const checked = checkSetting(name, value);
    if (!checked.ok) return failure(`${source}: ${checked.message}.`);
    const nearest = checked.effect === "unknown" ? nearestSetting(name) : undefined;
    if (nearest !== undefined && isMisspelling(name, nearest)) return failure(unknownSettingMessage(source, nearest));
    if (checked.effect === "applied" || checked.effect === "none") properties.set(name, value);
    if (checked.effect !== "applied") ignored.push(source);
  }
  addDefaultListeners(properties, hasAdvertisedHost);
  return { ok: true, value: { ...node.value, properties, ignored } };
}

/** Without `listeners`, each advertised listener binds its port on every interface. Without either, that is 9092. */
export function addDefaultListeners(properties: Map<string, string>, hasAdvertisedHost: boolean): void {
  if (properties.has("listeners")) return;
  const advertised = properties.get("advertised.listeners");
  properties.set("listeners", advertised?.replaceAll(/:\/\/[^,]*:/g, "://:") ?? "PLAINTEXT://:9092");
  if (advertised === undefined && !hasAdvertisedHost)
    properties.set("advertised.listeners", "PLAINTEXT://localhost:9092");
}
