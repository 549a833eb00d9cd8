/** Checks and describes a fault rule that is an outage (FO1 to FO3). */
import { FAULT_LIMITS, type FaultBody } from "@vitrine/api";
import type { FaultRule } from "@vitrine/core";

const FIELDS = ["outage", "expires_in_ms", "schema_registry", "broker", "via"];

export function readOutage(body: FaultBody, reject: (field: string, detail: string) => never): FaultBody {
  const { outage, via, broker } = body;
  if (outage === undefined) reject("schema_registry", 'schema_registry needs an outage; set "outage": "refuse"');
  const other = Object.keys(body).find((name) => !FIELDS.includes(name));
  if (other !== undefined)
    reject(other, `an outage affects whole ports, so it cannot have ${other}; its fields are ${FIELDS.join(", ")}`);
  if (via !== undefined && via !== "kafka")
    reject("via", `an outage always includes the Kafka ports, so via cannot be ${via}; omit it, or use kafka`);
  return { expires_in_ms: FAULT_LIMITS.expiryMs, ...body, ...(broker !== undefined && { via: "kafka" }) };
}

/** The error and the delay are for HTTP requests and frames. A delay ends with its rule. */
export function outageEffects({ outage }: FaultBody): Partial<FaultRule> {
  if (outage === undefined) return {};
  return outage === "hang" ? { outage, delayMs: FAULT_LIMITS.expiryMsMax } : { outage, error: "LEADER_NOT_AVAILABLE" };
}

export function describeOutage({ outage, broker, via, schema_registry: hasRegistry }: FaultBody): string {
  const brokers = broker === undefined ? "all brokers" : `broker ${broker}`;
  const scope = `${via === "kafka" ? "the Kafka ports of " : ""}${brokers}${hasRegistry ? " and Schema Registry" : ""}`;
  return `Outage of ${scope}: connections ${outage === "hang" ? "hang" : "are refused"}`;
}
