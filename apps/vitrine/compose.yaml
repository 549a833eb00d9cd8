# docker compose -f apps/vitrine/compose.yaml up --build
#
# Kafka clients connect to localhost:9092 from this machine, and to kafka:19092 from other services.
services:
  kafka:
    image: vitrine
    build:
      context: ../..
      dockerfile: apps/vitrine/Dockerfile
    ports:
      - "127.0.0.1:9092:9092"
      # - "127.0.0.1:8080:8080" # console and HTTP API
      # - "127.0.0.1:8081:8081" # Schema Registry
      # - "127.0.0.1:8083:8083" # Kafka Connect
      # - "127.0.0.1:8088:8088" # SQL
    environment:
      # Opens those four ports, without authentication, to the Compose network.
      # VITRINE_CONSOLE: "true"
      KAFKA_LISTENERS: HOST://:9092,DOCKER://:19092
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,DOCKER://kafka:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,DOCKER:PLAINTEXT
    volumes:
      - kafka-data:/var/lib/kafka/data

volumes:
  kafka-data:
