packages: ["packages/*", "apps/*", "e2e"]
# Workspace packages take their versions from here with "catalog:". The root package.json pins its own, because npm
# reads it when it installs from the git URL.
catalog:
  "@aws-sdk/client-s3": 3.1203.0
  "@axe-core/playwright": 4.14.1
  "@bufbuild/protobuf": 2.17.0
  "@codemirror/autocomplete": 6.20.4
  "@codemirror/commands": 6.11.2
  "@codemirror/lint": 6.9.8
  "@codemirror/state": 6.7.6
  "@codemirror/view": 6.45.0
  "@confluentinc/kafka-javascript": 1.11.1
  "@confluentinc/schemaregistry": 1.10.1
  "@dagrejs/dagre": 3.1.5
  "@exodus/bytes": 1.16.0
  "@fastify/static": 11.0.1
  "@fastify/swagger": 9.10.0
  "@fastify/type-provider-typebox": 6.3.1
  "@fastify/websocket": 11.3.8
  "@fontsource-variable/inter": 6.0.3
  "@js-joda/core": 6.3.2
  "@kafkajs/confluent-schema-registry": 4.1.0
  "@msgpack/msgpack": 3.1.5
  "@napi-rs/image": 1.16.1
  "@node-rs/crc32": 1.10.8
  "@node-rs/xxhash": 1.7.8
  "@peculiar/x509": 3.2.0
  "@platformatic/kafka": 2.20.0
  "@playwright/test": 1.66.1
  "@redis/client": 6.4.0
  "@sparticuz/chromium": 158.0.1
  "@seriousme/openapi-schema-validator": 2.12.0
  "@tailwindcss/vite": 4.3.7
  "@tanstack/react-query": 5.109.2
  "@tanstack/react-router": 1.172.2
  "@tanstack/react-table": 9.3.8
  "@tanstack/react-virtual": 3.15.8
  "@testing-library/dom": 10.4.2
  "@testing-library/react": 16.3.3
  "@types/better-sqlite3": 9.6.0
  "@types/big.js": 7.0.0
  "@types/compression": 1.8.1
  "@types/negotiator": 0.6.5
  "@types/oidc-provider": 9.16.1
  "@types/pg": 8.23.1
  "@types/pngjs": 6.0.5
  "@types/react": 19.3.5
  "@types/react-dom": 19.3.0
  "@types/ws": 8.18.2
  "@types/yazl": 3.3.1
  "@vitejs/plugin-react": 6.4.0
  "@vue/reactivity": 3.5.49
  ajv: 8.21.0
  ajv-draft-04: 1.0.0
  avsc: 5.7.9
  better-sqlite3: 13.3.0
  big.js: 7.0.1
  bullmq: 6.9.14
  commander: 15.1.0
  compression: 1.8.2
  cross-spawn: 8.0.0
  diff: 10.0.1
  eventsource-parser: 4.1.5
  fast-check: 5.0.1
  fastify: 5.12.10
  gifenc: 1.0.3
  happy-dom: 21.1.2
  hdr-histogram-js: 3.0.1
  hyparquet: 1.35.6
  hyparquet-writer: 0.17.0
  ioredis: 6.2.0
  jose: 6.3.3
  kafkajs: 2.2.4
  lucide-react: 1.100.0
  ksqldb-client: 1.0.5
  ksqldb-js: 1.1.2
  lz4-napi: 2.10.0
  marked: 18.4.6
  minisearch: 7.3.1
  mqtt: 5.18.1
  mqtt-packet: 10.0.0
  negotiator: 1.1.0
  node-rdkafka: 3.6.1
  oidc-provider: 9.17.0
  openid-client: 6.9.1
  pbf: 5.2.1
  pg: 8.23.1
  pino: 10.4.0
  pngjs: 7.0.0
  postgres-array: 4.0.1
  prom-client: 15.1.3
  radix-ui: 1.10.3
  re2js: 2.14.0
  react: 19.3.1
  react-dom: 19.3.1
  react-is: 19.3.1
  recharts: 3.11.3
  reflect-metadata: 0.2.2
  rolldown: 1.6.0
  snappy: 7.4.4
  stemmer: 2.0.1
  string-width: 9.0.0
  strip-json-comments: 5.1.0
  sonner: 2.0.8
  tailwindcss: 4.3.7
  typebox: 1.4.13
  undici: 8.14.1
  vite: 8.4.6
  ws: 8.23.4
  yaml: 2.9.1
  yazl: 3.3.1
  zustand: 5.1.2
# The cloud key management SDKs are unused and would be most of the installation.
overrides:
  "@confluentinc/schemaregistry>@aws-sdk/client-kms": "-"
  "@confluentinc/schemaregistry>@aws-sdk/credential-providers": "-"
  "@confluentinc/schemaregistry>@azure/identity": "-"
  "@confluentinc/schemaregistry>@azure/keyvault-keys": "-"
  "@confluentinc/schemaregistry>@google-cloud/kms": "-"
  "@confluentinc/schemaregistry>node-vault": "-"
# KafkaJS sets a timer with a negative delay. Node uses 1 ms instead, as the patch does, but also prints a warning.
patchedDependencies:
  kafkajs: e2e/patches/kafkajs.patch
# The npm package `node` unpacks its binary in an install script; nothing else may run one.
allowBuilds:
  node: true
  "@confluentinc/kafka-javascript": false
  # BullMQ's native decoder comes prebuilt.
  msgpackr-extract: false
  # Only its sources are used: the load generator of the benchmarks is built from them.
  node-rdkafka: false
  # A postinstall script that only checks versions.
  protobufjs: false
# `npx -y pnpm@12 start` and `test` install dependencies automatically.
verifyDepsBeforeRun: install
# Scripts run under the `node` dev dependency, regardless of the Node that runs the package manager.
nodeVersion: 26.15.1
minimumReleaseAge: 1440
blockExoticSubdeps: true
# Coding agent instructions shipped by packages are not used. Without this setting, the first install prompts for them.
permissions:
  "@tanstack/react-router":
    skills: false
  "@tanstack/react-table":
    skills: false
