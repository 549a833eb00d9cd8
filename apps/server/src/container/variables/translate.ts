/** Replaces the variables that only a Kafka image understands with settings and options (SPEC.md). No I/O. */
import { ListenerSettingError } from "../../node/security/protocols.ts";
import { type Outcome, failure } from "../../outcome.ts";
import type { RawUpOptions } from "../../up/up-options.ts";
import type { ImageSettings } from "../image-settings.ts";
import { applyBitnamiDefaults, applyBitnamiSecurity } from "./bitnami.ts";
import { consoleOptions } from "./console-options.ts";
import { applyJaasFile } from "./jaas-file.ts";
import { type ContainerFacts, Translation, VariableError } from "./translation.ts";
import { applyCreateTopics, applyHostAndPort } from "./wurstmeister.ts";
import { checkSingleBroker } from "./single-broker.ts";

export interface TranslatedVariables {
  readonly settings: ImageSettings;
  readonly options: RawUpOptions;
  readonly warnings: readonly string[];
}

/** ZooKeeper's authorizers enforce the same ACLs as KRaft's. */
const ZOOKEEPER_AUTHORIZERS = ["kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"];
const STANDARD_AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

export function translateVariables(
  given: ImageSettings,
  raw: RawUpOptions,
  facts: ContainerFacts,
): Outcome<TranslatedVariables> {
  const translation = new Translation(given, facts);
  const { settings, topics, users, warnings } = translation;
  const authorizer = settings.get("authorizer.class.name");
  if (authorizer !== undefined && ZOOKEEPER_AUTHORIZERS.includes(authorizer.value))
    settings.set("authorizer.class.name", { ...authorizer, value: STANDARD_AUTHORIZER });
  try {
    applyHostAndPort(translation, raw.advertisedHost);
    applyBitnamiDefaults(translation);
    applyCreateTopics(translation);
    checkSingleBroker(translation);
    applyBitnamiSecurity(translation, applyJaasFile(translation));
    for (const user of facts.formattedUsers ?? []) if (!users.some(({ name }) => name === user.name)) users.push(user);
    const declared = topics.length + users.length > 0 && { declared: { topics, users } };
    const options = { ...raw, ...consoleOptions(translation, raw), ...declared };
    return { ok: true, value: { settings, options, warnings } };
  } catch (error) {
    if (error instanceof VariableError) return failure(error.message);
    if (error instanceof ListenerSettingError) return failure(`Invalid listener configuration: ${error.message}.`);
    throw error;
  }
}
