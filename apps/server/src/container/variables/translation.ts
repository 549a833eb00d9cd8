/** The state that the steps of `translateVariables` share. */
import { ownValue } from "@vitrine/core";
import type { DeclaredTopic, DeclaredUser } from "../../init/declared-state.ts";
import { isClientListener, readListenerSettings } from "../../node/listener-settings.ts";
import { protocolOf, type SecurityProtocol } from "../../node/security/protocols.ts";
import { planSecureSettings } from "../../secure/secure-settings.ts";
import { addDefaultListeners } from "../container-plan.ts";
import type { Environment, ImageSetting, ImageSettings } from "../image-settings.ts";

/** Stops the start. The message names the variable and the fix. */
export class VariableError extends Error {}

export interface ContainerFacts {
  readonly env: Environment;
  readonly hostname: string;
  /** Whether the data directory already has a Vitrine cluster. */
  readonly hasCluster: boolean;
  /** Whether `--secure` applies, from the option, the variable or the data directory. */
  readonly isSecured: boolean;
  /** From `kafka-storage format --add-scram`. */
  readonly formattedUsers?: readonly DeclaredUser[];
  /** null if the file does not exist. */
  readFile(path: string): string | null;
}

export class Translation {
  readonly facts: ContainerFacts;
  readonly settings: Map<string, ImageSetting>;
  readonly topics: DeclaredTopic[] = [];
  readonly users: DeclaredUser[] = [];
  readonly warnings: string[] = [];

  constructor(settings: ImageSettings, facts: ContainerFacts) {
    this.settings = new Map(settings);
    this.facts = facts;
  }

  value(name: string): string | undefined {
    return this.settings.get(name)?.value;
  }

  /** Removes a variable that a step applies, so that it is not reported as ignored. */
  take(name: string): ImageSetting | undefined {
    const setting = this.settings.get(name);
    this.settings.delete(name);
    return setting;
  }

  setDefault(name: string, value: string, source: string): void {
    if (!this.settings.has(name)) this.settings.set(name, { value, source });
  }

  isTrue(variable: string): boolean {
    const value = ownValue(this.facts.env, variable)?.trim().toLowerCase() || "false";
    if (value !== "true" && value !== "false")
      throw new VariableError(`${variable} must be true or false, not ${value}.`);
    return value === "true";
  }

  /** The values, including the default listeners. */
  properties(): Map<string, string> {
    const properties = new Map([...this.settings].map(([name, { value }]) => [name, value]));
    addDefaultListeners(properties, false);
    return properties;
  }

  advertisedHosts(): string[] {
    return [...(this.value("advertised.listeners") ?? "").matchAll(/:\/\/([^,]+):/g)].map(([, host]) => host!);
  }

  /** The client listeners whose protocol matches. Throws ListenerSettingError. */
  clientListeners(matches: (protocol: SecurityProtocol) => boolean): string[] {
    const properties = this.properties();
    // `--secure` assigns the protocols that are missing.
    if (this.facts.isSecured) {
      const secured = planSecureSettings(properties);
      if (!secured.ok) throw new VariableError(secured.message);
      for (const [name, value] of Object.entries(secured.value.settings)) properties.set(name, value);
    }
    const settings = readListenerSettings(properties);
    const names = settings.listeners.map(({ name }) => name);
    return names.filter((name) => isClientListener(settings, name) && matches(protocolOf(properties, name)));
  }
}
