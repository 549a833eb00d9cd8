/** The rules for requests that describe or alter configs. */
import {
  type AclOperation,
  type AclResourceType,
  CLUSTER_RESOURCE,
  errorCode as codeOf,
  parseConfigValue,
} from "@vitrine/core";
import {
  configOf,
  DEAD_LETTER_COPY,
  DEAD_LETTER_PRINCIPAL,
  DEAD_LETTER_TOPIC,
  groupConfigDef,
} from "@vitrine/metadata";
import { encodeDeadLetterPrincipal } from "./dead-letter-principal.ts";
import type { RequestAccess } from "./request-access.ts";
import {
  appendTo,
  CLUSTER_DENIED,
  type ErrorFields,
  GROUP_DENIED,
  type Rule,
  type RuleContext,
  TOPIC_DENIED,
} from "./rule.ts";

interface ConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

interface AlteredResource extends ConfigResource {
  /** AlterConfigs has no operation: it sets every config. */
  readonly configs: readonly {
    readonly name: string;
    readonly value: string | null;
    readonly configOperation?: number;
  }[];
}

const GROUP_RESOURCE = 32;
const SET = 0;

/** By Kafka's `ConfigResource.Type`. Brokers, loggers and client metrics belong to the cluster. */
const NAMED_RESOURCES = new Map<number, readonly [AclResourceType, errorCode: number]>([
  [2, ["TOPIC", TOPIC_DENIED]],
  [GROUP_RESOURCE, ["GROUP", GROUP_DENIED]],
]);

function checkResources<Resource extends ConfigResource>(
  access: RequestAccess,
  operation: AclOperation,
  requested: readonly Resource[],
) {
  const errors: (ConfigResource & ErrorFields)[] = [];
  const resources = requested.filter(({ resourceType, resourceName }) => {
    const [type, errorCode] = NAMED_RESOURCES.get(resourceType) ?? ["CLUSTER", CLUSTER_DENIED];
    if (access.check(operation, type, type === "CLUSTER" ? CLUSTER_RESOURCE : resourceName)) return true;
    errors.push({ resourceType, resourceName, errorCode, errorMessage: access.message(operation, type) });
    return false;
  });
  return { resources, errors };
}

export const describeConfigs: Rule<"DescribeConfigs"> = (request, { access }) => {
  const { resources, errors } = checkResources(access, "DESCRIBE_CONFIGS", request.resources);
  const results = errors.map((error) => ({ ...error, configs: [] }));
  return { permitted: { ...request, resources }, amend: appendTo("results", results) };
};

/** AlterConfigs and IncrementalAlterConfigs. */
export function alterConfigs<Request extends { readonly resources: readonly AlteredResource[] }>(
  request: Request,
  context: RuleContext,
) {
  const { resources: allowed, errors } = checkResources(context.access, "ALTER_CONFIGS", request.resources);
  const resources = allowed.flatMap((resource) => {
    const checked = resource.resourceType === GROUP_RESOURCE ? checkDeadLetters(resource, context) : resource;
    if (!("errorCode" in checked)) return [checked];
    errors.push({ resourceType: resource.resourceType, resourceName: resource.resourceName, ...checked });
    return [];
  });
  return {
    permitted: { ...request, resources },
    amend: <Response extends { readonly responses: readonly object[] }>(response: Response): Response => ({
      ...response,
      responses: [...response.responses, ...errors],
    }),
  };
}

/**
 * Brokers write dead letters on behalf of the user who configured them (BA14). The group's source topics are unknown
 * here and can change, so the user is stored with the configs, and the partition leaders check them.
 */
function checkDeadLetters(resource: AlteredResource, { access, image }: RuleContext): AlteredResource | ErrorFields {
  const { configs, resourceName } = resource;
  if (configs.some(({ name }) => name === DEAD_LETTER_PRINCIPAL)) {
    const errorMessage = `${DEAD_LETTER_PRINCIPAL} is read-only; set ${DEAD_LETTER_TOPIC} to change it`;
    return { errorCode: codeOf("INVALID_CONFIG"), errorMessage };
  }
  const isSet = (wanted: string) =>
    configs.some(({ name, configOperation = SET }) => name === wanted && configOperation === SET);
  if (!isSet(DEAD_LETTER_TOPIC) && !isSet(DEAD_LETTER_COPY)) return resource;
  const named = configs.find(({ name }) => name === DEAD_LETTER_TOPIC);
  const value = named ? named.value : configOf(image, "group", resourceName).get(DEAD_LETTER_TOPIC);
  // The controller rejects an invalid name.
  const topic = parseConfigValue(groupConfigDef(DEAD_LETTER_TOPIC)!, value ?? "");
  if (topic.ok && topic.value !== "" && !access.check("WRITE", "TOPIC", topic.value))
    return {
      errorCode: TOPIC_DENIED,
      errorMessage: `${access.message("WRITE", "TOPIC")}: the group's dead-letter topic`,
    };
  const principal = {
    name: DEAD_LETTER_PRINCIPAL,
    configOperation: SET,
    value: encodeDeadLetterPrincipal(access.principal),
  };
  return { ...resource, configs: [...configs, principal] };
}
