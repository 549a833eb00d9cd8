/** The rules for requests that describe or alter configs. */
import { type AclOperation, type AclResourceType, CLUSTER_RESOURCE } from "@vitrine/core";
import type { RequestAccess } from "./request-access.ts";
import { CLUSTER_DENIED, type ErrorFields, GROUP_DENIED, type Rule, type RuleContext, TOPIC_DENIED } from "./rule.ts";

interface ConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** By Kafka's `ConfigResource.Type`. Brokers, loggers and client metrics belong to the cluster. */
const NAMED_RESOURCES = new Map<number, readonly [AclResourceType, errorCode: number]>([
  [2, ["TOPIC", TOPIC_DENIED]],
  [32, ["GROUP", GROUP_DENIED]],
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
  return {
    permitted: { ...request, resources },
    amend: (response) => ({ ...response, results: [...response.results, ...results] }),
  };
};

/** AlterConfigs and IncrementalAlterConfigs. */
export function alterConfigs<Request extends { readonly resources: readonly ConfigResource[] }>(
  request: Request,
  { access }: RuleContext,
) {
  const { resources, errors } = checkResources(access, "ALTER_CONFIGS", request.resources);
  return {
    permitted: { ...request, resources },
    amend: <Response extends { readonly responses: readonly object[] }>(response: Response): Response => ({
      ...response,
      responses: [...response.responses, ...errors],
    }),
  };
}
