/** Records that Confluent's serializers and a Kafka client wrote, without the console's or the HTTP API's help. */
import { create } from "@bufbuild/protobuf";
import { DurationSchema } from "@bufbuild/protobuf/wkt";
import { SchemaRegistryClient } from "@confluentinc/schemaregistry/dist/schemaregistry-client.js";
import { AvroSerializer } from "@confluentinc/schemaregistry/dist/serde/avro.js";
import { JsonSerializer } from "@confluentinc/schemaregistry/dist/serde/json.js";
import { ProtobufSerializer } from "@confluentinc/schemaregistry/dist/serde/protobuf.js";
import { SerdeType } from "@confluentinc/schemaregistry/dist/serde/serde.js";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { expect, test } from "../../fixtures/browser/browser-cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const LATEST = { useLatestVersion: true };
const SERIALIZERS: Record<string, (client: SchemaRegistryClient, topic: string) => Promise<Buffer>> = {
  async Avro(client, topic) {
    const schema = JSON.stringify({ type: "record", name: "Span", fields: [{ name: "nanos", type: "int" }] });
    await client.register(`${topic}-value`, { schema, schemaType: "AVRO" }, false);
    return new AvroSerializer(client, SerdeType.VALUE, LATEST).serialize(topic, { nanos: 4711 });
  },
  async "JSON Schema"(client, topic) {
    const schema = JSON.stringify({ type: "object", properties: { nanos: { type: "integer" } } });
    await client.register(`${topic}-value`, { schema, schemaType: "JSON" }, false);
    return new JsonSerializer(client, SerdeType.VALUE, LATEST).serialize(topic, { nanos: 4711 });
  },
  Protobuf(client, topic) {
    const serializer = new ProtobufSerializer(client, SerdeType.VALUE, { autoRegisterSchemas: true });
    serializer.registry.add(DurationSchema);
    return serializer.serialize(topic, create(DurationSchema, { nanos: 4711 }));
  },
};

for (const [format, serialize] of Object.entries(SERIALIZERS))
  test(`a record in ${format} is listed and opened with its schema`, async ({ ui }) => {
    const { page, cluster } = ui;
    const topic = format.replace(" ", "-");
    await createTopic(cluster, topic, { replication: 1 });
    const value = await serialize(new SchemaRegistryClient({ baseURLs: [cluster.ready.schema_registry] }), topic);
    const kafka = new Kafka({ brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    await producer.send({ topic, messages: [{ value }] }).finally(() => producer.disconnect());

    await ui.open(`/topics/${topic}?tab=messages`);
    await page.getByTestId("tail-row").filter({ hasText: "4711" }).click();
    await expect(page.getByTestId("record-value")).toContainText("4711");
    await expect(page.getByTestId("record-schema")).toContainText(`${topic}-value, version 1`);
    await ui.open(`/schemas?q=${topic.toUpperCase()}`);
    await expect(page.getByTestId(`schema-${topic}-value`)).toContainText(format);
  });
