import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.PrintStream;
import java.time.Duration;
import java.util.*;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java client as a worker (exactly-once/worker.ts): TransformWorker BOOTSTRAP_SERVERS JOB. */
public class TransformWorker {
  static final ObjectMapper JSON = new ObjectMapper();
  static final PrintStream OUT = System.out;
  static volatile boolean finishing;

  static void emit(Object... entries) throws Exception {
    Map<String, Object> message = new LinkedHashMap<>();
    for (int i = 0; i < entries.length; i += 2) message.put((String) entries[i], entries[i + 1]);
    OUT.println(JSON.writeValueAsString(message));
    OUT.flush();
  }

  static Properties settings(String servers, Object... more) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", servers);
    settings.put("client.id", "java");
    settings.put("reconnect.backoff.max.ms", "500");
    for (int i = 0; i < more.length; i += 2) settings.put(more[i], String.valueOf(more[i + 1]));
    return settings;
  }

  static void transform(String servers, JsonNode job) throws Exception {
    String input = job.get("input").asText(), output = job.get("output").asText();
    int outputs = job.get("outputPartitions").asInt(), abortEvery = job.get("abortEvery").asInt();
    Properties reading = settings(servers, "group.id", job.get("group").asText(), "isolation.level", "read_committed",
        "enable.auto.commit", false, "auto.offset.reset", "earliest", "max.poll.records", job.get("batch").asInt(),
        "group.protocol", job.get("groupProtocol").asText(), "metadata.max.age.ms", 5_000);
    if (job.get("groupProtocol").asText().equals("classic")) {
      reading.put("session.timeout.ms", job.get("sessionTimeoutMs").asText());
      reading.put("heartbeat.interval.ms", "500");
    }
    if (job.hasNonNull("instanceId")) reading.put("group.instance.id", job.get("instanceId").asText());
    KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
    KafkaProducer<String, String> producer = new KafkaProducer<>(settings(servers,
        "transactional.id", job.get("transactionalId").asText(), "transaction.timeout.ms", job.get("transactionTimeoutMs").asInt(),
        "linger.ms", 0, "retry.backoff.ms", 50), new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    emit("event", "ready");
    consumer.subscribe(List.of(input));
    for (int transactions = 0; !finishing; ) {
      ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
      if (records.isEmpty()) continue;
      boolean wanted = transactions++ % abortEvery != 0;
      try {
        producer.beginTransaction();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (ConsumerRecord<String, String> record : records) {
          String place = record.partition() + ":" + record.offset();
          int to = (int) ((record.partition() + record.offset()) % outputs);
          producer.send(new ProducerRecord<>(output, to, null, wanted ? place : "aborted " + place));
          offsets.put(new TopicPartition(input, record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        if (wanted) {
          producer.commitTransaction();
          emit("event", "committed", "records", records.count());
          continue;
        }
        producer.flush();
        producer.abortTransaction();
        emit("event", "aborted", "reason", null);
      } catch (ProducerFencedException | InvalidProducerEpochException | FencedInstanceIdException | OutOfOrderSequenceException
          | TimeoutException error) {
        // The producer is fenced, or the transaction's outcome is unknown. The next process resolves it.
        throw error;
      } catch (KafkaException error) {
        producer.abortTransaction();
        emit("event", "aborted", "reason", String.valueOf(error));
      }
      rewind(consumer);
    }
    producer.close();
    consumer.close();
  }

  /** Seeks to the committed offsets, to reprocess the input of an aborted transaction. */
  static void rewind(KafkaConsumer<String, String> consumer) {
    Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(consumer.assignment());
    for (TopicPartition at : consumer.assignment()) {
      if (committed.get(at) == null) consumer.seekToBeginning(List.of(at));
      else consumer.seek(at, committed.get(at).offset());
    }
  }

  /** Reads each partition up to its final record, whose value is `end`. */
  static void read(String servers, JsonNode job) throws Exception {
    String topic = job.get("topic").asText();
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings(servers, "enable.auto.commit", false,
        "isolation.level", job.get("isolation").asText()), new StringDeserializer(), new StringDeserializer())) {
      Set<TopicPartition> open = consumer.partitionsFor(topic).stream()
          .map(info -> new TopicPartition(topic, info.partition())).collect(Collectors.toSet());
      consumer.assign(open);
      consumer.seekToBeginning(open);
      while (!open.isEmpty()) {
        List<String> values = new ArrayList<>();
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
          if (record.value().equals("end")) open.remove(new TopicPartition(topic, record.partition()));
          else values.add(record.value());
        }
        if (!values.isEmpty()) emit("event", "read", "values", values);
      }
    }
  }

  public static void main(String[] args) throws Exception {
    System.setOut(System.err);
    JsonNode job = JSON.readTree(args[1]);
    Thread ending = new Thread(() -> {
      try {
        while (System.in.read() != -1) {}
      } catch (Exception ignored) {
      }
      finishing = true;
    });
    ending.setDaemon(true);
    ending.start();
    try {
      if (job.has("topic")) read(args[0], job);
      else transform(args[0], job);
      System.exit(0);
    } catch (Throwable error) {
      error.printStackTrace();
      System.exit(1);
    }
  }
}
