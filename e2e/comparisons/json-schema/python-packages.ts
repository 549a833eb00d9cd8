export const JSON_SCHEMA_PACKAGES = ["confluent-kafka[schemaregistry,json]", "jsonschema==4.26.0"];
