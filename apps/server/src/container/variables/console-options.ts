/** CV8: the options that `VITRINE_CONSOLE` stands for. */
import { readHostName } from "@vitrine/api";
import { bracketed, isLoopback } from "@vitrine/core";
import { environmentSettings } from "../../node/config.ts";
import { securesAnything } from "../../secure/secure-settings.ts";
import type { RawUpOptions } from "../../up/up-options.ts";
import { type Translation, VariableError } from "./translation.ts";

export function consoleOptions(translation: Translation, raw: RawUpOptions): RawUpOptions {
  if (!translation.isTrue("VITRINE_CONSOLE")) return {};
  const { isSecured, hostname, env } = translation.facts;
  const properties = new Map([...translation.properties(), ...environmentSettings(env)]);
  if (!isSecured && raw.insecure !== true && securesAnything(properties)) {
    throw new VariableError(
      "VITRINE_CONSOLE would open the HTTP API without the TLS, authentication or ACLs that Kafka clients are subject " +
        "to. Set VITRINE_SECURE=true, or add the argument --insecure to allow this.",
    );
  }
  // An empty list would accept every Host header, and so DNS rebinding.
  const names = ["localhost", hostname, bracketed(raw.advertisedHost ?? ""), ...translation.advertisedHosts()];
  const allowedHost = [...new Set([...(raw.allowedHost ?? []), ...names.flatMap((name) => readHostName(name) ?? [])])];
  const host = raw.host === undefined || isLoopback(raw.host) ? "0.0.0.0" : raw.host;
  return { host, allowedHost, ...(!isSecured && { insecure: true }) };
}
