import { expect, test } from "vitest";
import { maskValue, redact, secretsIn } from "./find-secrets.ts";

test.each([
  ["db.password", "s3cr3t", "[hidden]"],
  ["snowflake.private.key", "s3cr3t", "[hidden]"],
  ["service.apiKey", "s3cr3t", "[hidden]"],
  ["value.converter.basic.auth.user.info", "ann:s3cr3t", "[hidden]"],
  ["consumer.override.sasl.jaas.config", 'Module required username="a" password="s3cr3t";', "[hidden]"],
  ["connection.url", "postgresql://ann:p@s3cr3t@db:5432/shop", "postgresql://ann:[hidden]@db:5432/shop"],
  [
    "connection.url",
    "jdbc:postgresql://db/a?password=a;b s3cr3t&user=a",
    "jdbc:postgresql://db/a?password=[hidden]&user=a",
  ],
  [
    "connection.url",
    "jdbc:sqlserver://db;Password={a;s3cr3t};user=a",
    "jdbc:sqlserver://db;Password={[hidden]};user=a",
  ],
  ["redis.uri", "redis://:s3cr3t@cache", "redis://:[hidden]@cache"],
  ["git.url", "https://s3cr3t@git.test/a", "https://[hidden]@git.test/a"],
  [
    "http.url",
    "https://hooks.slack.test/services/T01/B02/s3cr3t",
    "https://hooks.slack.test/services/T01/B02/[hidden]",
  ],
  ["http.url", "https://a.test/bot12345:AAH-s3cr3t_dqTcvCH1/send?a=1", "https://a.test/[hidden]/send?a=1"],
  ["http.url", "https://a.test/in/s3cr3t@0f8fad5b-d9cb-469f-a165-70867728950e/", "https://a.test/in/[hidden]/"],
  ["http.url", "https://a.test/?key=s3cr3t&page=1", "https://a.test/?key=[hidden]&page=1"],
  ["http.request.params", "api_key=s3cr3t & page_token=${offset}", "api_key=[hidden] & page_token=${offset}"],
  ["http.request.headers", "Accept: text/csv, X-Auth: s3cr3t", "Accept: text/csv, X-Auth: [hidden]"],
  ["http.request.body", '{"client_secret": "s3cr3t", "a": "b"}', '{"client_secret": "[hidden]", "a": "b"}'],
  ["options", "login password='s3cr3t' other", "login password='[hidden]' other"],
  ["tls", "-----BEGIN EC PRIVATE KEY-----\ns3cr3t\n-----END", "-----BEGIN EC PRIVATE KEY-----[hidden]-----END"],
])("CN60: %s=%s is masked", (name, value, shown) => {
  expect(maskValue(name, value, false)).toBe(shown);
  expect(redact(`cannot use ${JSON.stringify(value)}`, secretsIn(name, value, false))).not.toContain("s3cr3t");
});

test.each([
  ["db.password", "${env:DB_PASSWORD}"],
  ["db.password", ""],
  ["oauth2.access.token.url", "https://id.test:8443/token?user=a@b.test"],
  ["oauth2.response.token.property", "access_token"],
  ["transforms.hidePassword.replacement", "none"],
  ["http.url", "https://a.test/v2/orders-archive-2024-europe/getCustomerOrderHistory/${topic}"],
  ["http.url", "https://hooks.slack.test/services/${file:/run/secrets/slack:path}"],
  ["key.converter", "StringConverter"],
  ["connection.url", "postgresql://ann:${env:DB_PASSWORD}@db/shop"],
  ["query", "select * from orders where key = 1"],
])("CN60: %s=%s is not a secret", (name, value) => {
  expect(maskValue(name, value, false)).toBe(value);
});

test("CN62: a secret is masked when it is decoded, encoded or cut off", () => {
  const secrets = [
    ...secretsIn("url", "redis://a:p%40ssword@b", false),
    ...secretsIn("user.info", "ann:letmein", false),
  ];
  expect(redact(`p@ssword, letmein, ${btoa("ann:letmein")}, letme..., letter`, secrets)).toBe(
    "[hidden], [hidden], [hidden], [hidden]..., letter",
  );
});
