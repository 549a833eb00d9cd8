/** Reads the file of `vitrine gateway --config`, which `vitrine bundle` writes. It uses the broker's setting names. */
import { readFileSync } from "node:fs";
import { checkSettingNames, checkVariableNames, environmentSettings, parseConfigFile } from "../node/config.ts";
import { errorCodeOf, type Outcome, failure } from "../outcome.ts";
import { securesAnything, securitySettingsIn, type Settings } from "../secure/secure-settings.ts";

export interface GatewayConfig {
  /** Defaults for the command's options. */
  readonly options: {
    readonly controllers: string | undefined;
    readonly clusterId: string | undefined;
    readonly secretFile: string | undefined;
    readonly host: string | undefined;
    readonly port: string | undefined;
    readonly allowedHost: readonly string[];
  };
  /** Where Schema Registry and Connect reach the brokers. Without it they are not started. */
  readonly bootstrap: string | undefined;
  readonly minInsyncReplicas: number;
  readonly security: Settings | undefined;
}

/** `VITRINE_SET_` variables override the file, as for a broker. */
export function readGatewayConfig(path: string | undefined): Outcome<GatewayConfig> {
  const properties = new Map<string, string>();
  if (path !== undefined) {
    let text: string;
    try {
      text = readFileSync(path, "utf8");
    } catch (error) {
      return failure(`Cannot read the configuration file ${path} (${errorCodeOf(error)}).`);
    }
    const parsed = parseConfigFile(text, path);
    if (!parsed.ok) return parsed;
    const names = checkSettingNames(parsed.properties.keys(), path, ["bootstrap.servers"]);
    for (const known of [names, checkVariableNames(process.env)]) if (!known.ok) return known;
    for (const [name, value] of [...parsed.properties, ...environmentSettings(process.env)])
      properties.set(name, value);
  }
  const listeners = properties.get("listeners");
  const address = /^HTTP:\/\/\[?([^,]*?)\]?:(\d+)$/.exec(listeners ?? "");
  if (listeners !== undefined && address === null)
    return failure(`${path}: a gateway's listeners must be HTTP://host:port, not ${listeners}; use gateway.json.`);
  return {
    ok: true,
    value: {
      options: {
        controllers: properties.get("controller.quorum.voters"),
        clusterId: properties.get("cluster.id"),
        secretFile: properties.get("vitrine.cluster.secret.file"),
        host: address?.[1] === "" ? "0.0.0.0" : address?.[1],
        port: address?.[2],
        allowedHost: properties.get("vitrine.http.allowed.hosts")?.match(/[^\s,]+/g) ?? [],
      },
      bootstrap: properties.get("bootstrap.servers"),
      minInsyncReplicas: Number(properties.get("min.insync.replicas") ?? 1),
      security: securesAnything(properties) ? securitySettingsIn(properties) : undefined,
    },
  };
}
