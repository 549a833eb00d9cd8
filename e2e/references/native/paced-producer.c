/*
 * An open-loop librdkafka producer. It sleeps between records, whereas `rdkafka_performance -r` busy-waits and takes a
 * core from the brokers. e2e/bench/paced-producer.ts describes its arguments, input and output.
 */
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "rdkafka.h"

#define CLUSTERS_MAX 4
#define TEXT_BYTES 256
#define TIMEOUT_MS 60000
/* At high rates, records are sent in bursts, which bounds the client's own wake-ups. */
#define SLEEP_MIN_US 200
/* A run that falls this far behind its end sends no more records. */
#define OVERRUN_MAX_US 250000
#define FAILED (-1)

static struct {
  char servers[TEXT_BYTES];
  rd_kafka_t *producer;
} clusters[CLUSTERS_MAX];

static atomic_long in_flight;

static void fail(const char *message) {
  fprintf(stderr, "paced-producer: %s\n", message);
  exit(1);
}

static int64_t now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static void sleep_us(int64_t us) {
  struct timespec duration = {us / 1000000, us % 1000000 * 1000};
  nanosleep(&duration, NULL);
}

/* Runs on librdkafka's background thread. Replaces each record's scheduled time with its latency. */
static void on_event(rd_kafka_t *producer, rd_kafka_event_t *event, void *opaque) {
  if (rd_kafka_event_type(event) == RD_KAFKA_EVENT_DR) {
    int64_t acknowledged_us = now_us();
    const rd_kafka_message_t *message;
    while ((message = rd_kafka_event_message_next(event))) {
      int64_t *slot = message->_private;
      *slot = message->err ? FAILED : acknowledged_us - *slot;
      in_flight--;
    }
  }
  rd_kafka_event_destroy(event);
}

static rd_kafka_t *new_producer(const char *servers, char **properties) {
  char error[512];
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  if (rd_kafka_conf_set(conf, "bootstrap.servers", servers, error, sizeof error)) fail(error);
  for (; properties[0] && properties[1]; properties += 2)
    if (rd_kafka_conf_set(conf, properties[0], properties[1], error, sizeof error)) fail(error);
  rd_kafka_conf_set_events(conf, RD_KAFKA_EVENT_DR);
  rd_kafka_conf_set_background_event_cb(conf, on_event);
  rd_kafka_t *producer = rd_kafka_new(RD_KAFKA_PRODUCER, conf, error, sizeof error);
  if (!producer) fail(error);
  rd_kafka_queue_t *main_queue = rd_kafka_queue_get_main(producer);
  rd_kafka_queue_t *background_queue = rd_kafka_queue_get_background(producer);
  rd_kafka_queue_forward(main_queue, background_queue);
  rd_kafka_queue_destroy(main_queue);
  rd_kafka_queue_destroy(background_queue);
  return producer;
}

static rd_kafka_t *producer_for(const char *servers, char **properties) {
  for (int i = 0; i < CLUSTERS_MAX; i++) {
    if (!clusters[i].producer) {
      strcpy(clusters[i].servers, servers);
      clusters[i].producer = new_producer(servers, properties);
    }
    if (strcmp(clusters[i].servers, servers) == 0) return clusters[i].producer;
  }
  fail("too many clusters");
  return NULL;
}

/* Returns the number of records sent, after all of them are acknowledged or have failed. */
static long run(rd_kafka_topic_t *topic, int partitions, long rate, long records, size_t value_bytes, int64_t *slots) {
  char *value = malloc(value_bytes);
  if (!value) fail("out of memory");
  memset(value, 'x', value_bytes);
  int64_t start_us = now_us();
  int64_t stop_us = start_us + records * 1000000 / rate + OVERRUN_MAX_US;
  long sent = 0;
  for (int64_t at_us = start_us; sent < records && at_us < stop_us; at_us = now_us()) {
    int64_t due_us = start_us + sent * 1000000 / rate;
    if (due_us > at_us) sleep_us(due_us - at_us < SLEEP_MIN_US ? SLEEP_MIN_US : due_us - at_us);
    slots[sent] = due_us;
    int32_t partition = partitions > 0 ? sent % partitions : RD_KAFKA_PARTITION_UA;
    if (rd_kafka_produce(topic, partition, 0, value, value_bytes, NULL, 0, &slots[sent]) == 0) {
      in_flight++;
      sent++;
    } else if (rd_kafka_last_error() == RD_KAFKA_RESP_ERR__QUEUE_FULL) {
      sleep_us(1000);
    } else {
      fail(rd_kafka_err2str(rd_kafka_last_error()));
    }
  }
  /* Not rd_kafka_flush(), which would ignore linger.ms for the last records. */
  while (in_flight > 0) {
    if (now_us() > stop_us + TIMEOUT_MS * 1000L) fail("timed out waiting for acknowledgements");
    sleep_us(1000);
  }
  free(value);
  return sent;
}

int main(int argc, char **argv) {
  char servers[TEXT_BYTES], name[TEXT_BYTES];
  int partitions;
  long rate, records;
  size_t value_bytes;
  while (scanf("%255s %255s %d %ld %ld %zu", servers, name, &partitions, &rate, &records, &value_bytes) == 6) {
    /* The handle is never destroyed, so that the next run finds the topic's metadata. */
    rd_kafka_topic_t *topic = rd_kafka_topic_new(producer_for(servers, argv + 1), name, NULL);
    int64_t *slots = calloc(records, sizeof *slots);
    if (!topic || !slots || rate < 1) fail("invalid run");
    long sent = run(topic, partitions, rate, records, value_bytes, slots);
    for (long i = 0; i < sent; i++) printf("%lld ", (long long)slots[i]);
    printf("\n");
    fflush(stdout);
    free(slots);
  }
  return 0;
}
