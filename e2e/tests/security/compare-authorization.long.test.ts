/** Sends every request in every version, under the same ACLs, to Vitrine and to Apache Kafka with its authorizer. */
import { type Acl, aclCodes, aclText, type Uuid } from "@vitrine/core";
import {
  ApiKey,
  CLIENT_ADVERTISED,
  newCreateAclsRequest,
  newDeleteAclsRequest,
  newDescribeAclsRequest,
} from "@vitrine/protocol/types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { allowAll, ANY_ACL, creationOf, randomAcls, setAcls } from "../../references/comparisons/authorization/acls.ts";
import { differences } from "../../references/comparisons/authorization/differences.ts";
import { PROBES } from "../../references/comparisons/authorization/probes.ts";
import { createResources } from "../../references/comparisons/authorization/resources.ts";
import { responseTo, sendProbes } from "../../references/comparisons/authorization/send-probes.ts";
import {
  type Server,
  startKafkaServer,
  startVitrineServer,
} from "../../references/comparisons/authorization/servers.ts";
import { summarize } from "../../references/comparisons/authorization/summary.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const FIRST_SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);

/** The requests that need no permission. */
const UNRESTRICTED = ["ApiVersions", "SaslHandshake", "SaslAuthenticate", "GetTelemetrySubscriptions", "PushTelemetry"];

test("the comparison covers every API key that clients can use", () => {
  expect(new Set(PROBES.map(([name]) => ApiKey[name]))).toEqual(new Set(CLIENT_ADVERTISED.keys()));
});

function compareServers(
  classPath: string,
  allowsIfNoAcl: boolean,
  sets: readonly (readonly [string, readonly Acl[]])[],
) {
  const started: Server[] = [];
  let targets: readonly { readonly server: Server; readonly ids: Map<string, Uuid> }[];
  beforeAll(async () => {
    const prepare = async (server: Server) => {
      started.push(server);
      return { server, ids: await createResources(server) };
    };
    const starting = [
      startVitrineServer(allowsIfNoAcl).then(prepare),
      startKafkaServer(classPath, allowsIfNoAcl).then(prepare),
    ];
    await Promise.allSettled(starting);
    targets = await Promise.all(starting);
  });
  afterAll(() => Promise.all(started.map((server) => server.stop())));

  const kafkaResults: Map<string, string>[] = [];
  const compare = async (run: (server: Server, ids: Map<string, Uuid>) => Promise<Map<string, string>>) => {
    const [vitrine, kafka] = await Promise.all(targets.map(({ server, ids }) => run(server, ids)));
    kafkaResults.push(kafka!);
    return differences(vitrine!, kafka!).join("\n");
  };
  for (const [round, [label, acls]] of sets.entries())
    test(`errors and visible resources match with ${label}`, async () => {
      const found = await compare(async (server, ids) => {
        await setAcls(server, acls);
        return sendProbes(server, ids, round);
      });
      expect(found, acls.map(aclText).join("\n")).toBe("");
    });
  if (allowsIfNoAcl) return;
  test("the ACLs changed the response to every request that needs a permission", () => {
    const changed = [...kafkaResults[0]!].filter(([request, first]) =>
      kafkaResults.some((other) => other.get(request) !== first),
    );
    const names = new Set(changed.map(([request]) => request.split(" ")[0]));
    expect(PROBES.map(([name]) => name).filter((name) => !names.has(name))).toEqual(UNRESTRICTED);
  });

  test("the ACL requests give the same results", async () => expect(await compare(sendAclRequests)).toBe(""));
}

/** Invalid and repeated ACLs, then filters of every kind, first to describe and then to delete. */
async function sendAclRequests(server: Server): Promise<Map<string, string>> {
  const results = new Map<string, string>();
  const send: typeof responseTo = async (user, name, version, request) => {
    const response = await responseTo(user, name, version, request);
    results.set(
      `${name} v${version} ${JSON.stringify(request)}`,
      response ? summarize(response, new Map(), () => false) : "closed",
    );
    return response;
  };
  const acls = [...randomAcls(FIRST_SEED + 100), ...allowAll("USER", "DELEGATION_TOKEN")];
  await setAcls(server, acls);
  const valid = creationOf(aclCodes(acls.find(({ resourceType }) => resourceType === "TOPIC")!));
  const codes = ["resourceType", "resourcePatternType", "operation", "permissionType"];
  const changes = [
    {},
    { resourceName: "" },
    { principal: "alice" },
    { principal: "" },
    { resourceType: 4, resourceName: "cluster", resourcePatternType: 3 },
    { resourceType: 4, resourceName: "*", resourcePatternType: 3 },
    { resourcePatternType: 2 },
    ...codes.flatMap((field) => [0, 1, 77].map((code) => ({ [field]: code }))),
  ];
  for (const version of [1, 3])
    for (const change of changes)
      await send(server.admin, "CreateAcls", version, newCreateAclsRequest({ creations: [{ ...valid, ...change }] }));
  const filters = [
    ...[1, 2, 3, 4].flatMap((patternTypeFilter) =>
      [null, "orders-eu", "orders", "*", "*x", ""].flatMap((resourceNameFilter) =>
        [1, 2, 3].map((resourceTypeFilter) => ({ patternTypeFilter, resourceNameFilter, resourceTypeFilter })),
      ),
    ),
    ...["User:alice", "User:*", "alice", ""].map((principalFilter) => ({ principalFilter })),
    ...["*", "127.0.0.1", ""].map((hostFilter) => ({ hostFilter })),
    ...[2, 3, 8].flatMap((operation) => [1, 2, 3].map((permissionType) => ({ operation, permissionType }))),
    ...["resourceTypeFilter", "patternTypeFilter", "operation", "permissionType"].flatMap((field) => [
      { [field]: 0 },
      { [field]: 77 },
    ]),
  ].map((filter) => ({ ...ANY_ACL, ...filter }));
  for (const filter of filters) await send(server.admin, "DescribeAcls", 3, newDescribeAclsRequest(filter));
  const matching = { ...ANY_ACL, resourceTypeFilter: 2, resourceNameFilter: "orders-eu", patternTypeFilter: 2 };
  for (const deleted of [[matching, { ...ANY_ACL, permissionType: 2 }], [{ ...ANY_ACL, operation: 77 }], [ANY_ACL]])
    await send(server.admin, "DeleteAcls", 3, newDeleteAclsRequest({ filters: deleted }));
  return results;
}

const seeded = (first: number, count: number) =>
  Array.from({ length: count }, (_, at) => [`the ACLs of seed ${first + at}`, randomAcls(first + at)] as const);

describeWith(kafkaJars(), "authorization, compared with Apache Kafka", ({ classPath }) => {
  describe("denied by default", () =>
    compareServers(classPath, false, [
      ["no ACLs", []],
      ["all permissions", allowAll("TOPIC", "GROUP", "TRANSACTIONAL_ID", "CLUSTER")],
      ["all permissions on the cluster only", allowAll("CLUSTER")],
      ["all permissions except on topics", allowAll("GROUP", "TRANSACTIONAL_ID")],
      ...seeded(FIRST_SEED, 8),
    ]));
  describe("allow.everyone.if.no.acl.found", () =>
    compareServers(classPath, true, [
      ["no ACLs", []],
      // Few ACLs, so that some resources have none.
      ...seeded(FIRST_SEED + 50, 4).map(([label, acls]) => [label, acls.slice(0, 6)] as const),
    ]));
});
