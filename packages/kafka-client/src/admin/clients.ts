/** Lists and changes client quotas and SCRAM credentials. */
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  type AlterClientQuotasRequest,
  ApiKey,
  type DescribeClientQuotasResponse,
  newAlterClientQuotasRequest,
  newAlterUserScramCredentialsRequest,
  newDescribeClientQuotasRequest,
  newDescribeUserScramCredentialsRequest,
} from "@vitrine/protocol/types";
import { anyBroker, brokerCall, check, controllerCall } from "../requests/admin-call.ts";

export type ClientQuota = NonNullable<DescribeClientQuotasResponse["entries"]>[number];

export type QuotaAlteration = AlterClientQuotasRequest["entries"][number];

export interface ScramCredential {
  readonly name: string;
  /** 1 is SCRAM-SHA-256 and 2 is SCRAM-SHA-512. */
  readonly mechanism: number;
}

export interface ScramUpsertion extends ScramCredential {
  readonly iterations: number;
  readonly salt: Uint8Array;
  readonly saltedPassword: Uint8Array;
}

export async function listClientQuotas(engine: Engine): Promise<readonly ClientQuota[]> {
  const request = newDescribeClientQuotasRequest({});
  const response = await brokerCall(engine, ApiKey.DescribeClientQuotas, request, anyBroker(engine));
  check(response.errorCode, response.errorMessage, "the quotas cannot be listed");
  return response.entries ?? [];
}

export async function deleteClientQuotas(engine: Engine, quotas: readonly ClientQuota[]): Promise<void> {
  if (quotas.length === 0) return;
  const entries = quotas.map(({ entity, values }) => ({
    entity,
    ops: values.map(({ key }) => ({ key, value: 0, remove: true })),
  }));
  await alterClientQuotas(engine, entries);
}

export async function alterClientQuotas(engine: Engine, entries: readonly QuotaAlteration[]): Promise<void> {
  const request = newAlterClientQuotasRequest({ entries });
  const response = await controllerCall(engine, ApiKey.AlterClientQuotas, request, (body) => body.entries[0]);
  for (const row of response.entries) check(row.errorCode, row.errorMessage, "a quota cannot be changed");
}

export async function listScramCredentials(engine: Engine) {
  const request = newDescribeUserScramCredentialsRequest({ users: null });
  const response = await brokerCall(engine, ApiKey.DescribeUserScramCredentials, request, anyBroker(engine));
  check(response.errorCode, response.errorMessage, "the users cannot be listed");
  return response.results.flatMap(({ user, credentialInfos }) =>
    credentialInfos.map(({ mechanism, iterations }) => ({ name: user, mechanism, iterations })),
  );
}

export async function upsertScramCredentials(engine: Engine, upsertions: readonly ScramUpsertion[]): Promise<void> {
  const request = newAlterUserScramCredentialsRequest({ upsertions });
  const response = await controllerCall(engine, ApiKey.AlterUserScramCredentials, request, (body) => body.results[0]);
  for (const { user, errorCode, errorMessage } of response.results)
    check(errorCode, errorMessage, `the password of ${user} cannot be set`);
}

export async function deleteScramCredentials(engine: Engine, deletions: readonly ScramCredential[]): Promise<void> {
  if (deletions.length === 0) return;
  const request = newAlterUserScramCredentialsRequest({ deletions });
  const response = await controllerCall(engine, ApiKey.AlterUserScramCredentials, request, (body) => body.results[0]);
  for (const { user, errorCode, errorMessage } of response.results)
    check(errorCode, errorMessage, `the credentials of ${user} cannot be removed`);
}
