import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A share consumer that prints the events of queue-failures/history.ts: QueueWorker BOOTSTRAP_SERVERS SETTINGS. It exits
 * when its input closes.
 */
public class QueueWorker {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long WORK_MS = 100;
  /** A consumer fetches in the background, so only its creation is known to precede a request. */
  private static final int ROUNDS_PER_CONSUMER = 15;

  public static void main(String[] args) throws Exception {
    var input = new Thread(QueueWorker::exitAtEndOfInput);
    input.setDaemon(true);
    input.start();
    String queue = JSON.readTree(args[1]).get("queue").asText();
    Map<String, Object> config = Map.of(
        "bootstrap.servers", args[0],
        "group.id", queue,
        "share.acknowledgement.mode", "explicit",
        "max.poll.records", 20,
        "reconnect.backoff.max.ms", 200);
    while (true) {
      long createdAtMs = System.currentTimeMillis();
      var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
      consumer.subscribe(List.of(queue));
      for (int rounds = 0; rounds < ROUNDS_PER_CONSUMER; ) if (work(consumer, createdAtMs)) rounds++;
      try {
        consumer.close(Duration.ofSeconds(1));
      } catch (KafkaException error) {
        // A session at a killed broker cannot be closed.
        error.printStackTrace();
      }
    }
  }

  /** Returns whether there were jobs. */
  private static boolean work(ShareConsumer<String, String> consumer, long createdAtMs) throws Exception {
    var records = consumer.poll(Duration.ofMillis(200));
    if (records.isEmpty()) return false;
    List<String> delivered = new ArrayList<>();
    records.forEach(record -> delivered.add(record.value()));
    report(Map.of("event", "delivered", "jobs", delivered, "requestedAtMs", createdAtMs));
    Thread.sleep(WORK_MS);
    Map<Integer, List<String>> accepts = new HashMap<>();
    for (var record : records)
      if (actionOf(record) == AcknowledgeType.ACCEPT)
        accepts.computeIfAbsent(record.partition(), partition -> new ArrayList<>()).add(record.value());
    for (var jobs : accepts.values()) report(Map.of("event", "accepting", "jobs", jobs));
    for (var record : records) consumer.acknowledge(record, actionOf(record));
    for (var result : consumer.commitSync(Duration.ofSeconds(10)).entrySet()) {
      var jobs = accepts.get(result.getKey().partition());
      if (jobs != null && result.getValue().isEmpty())
        report(Map.of("event", "confirmed", "jobs", jobs, "atMs", System.currentTimeMillis()));
    }
    return true;
  }

  private static AcknowledgeType actionOf(ConsumerRecord<String, String> record) {
    return switch (record.value().split(" ")[0]) {
      case "invalid" -> AcknowledgeType.REJECT;
      case "failing" -> AcknowledgeType.RELEASE;
      case "flaky" -> record.deliveryCount().orElseThrow() == 1 ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
      default -> AcknowledgeType.ACCEPT;
    };
  }

  private static void report(Map<String, Object> event) throws IOException {
    System.out.print(JSON.writeValueAsString(event) + "\n");
    System.out.flush();
  }

  private static void exitAtEndOfInput() {
    try {
      System.in.readAllBytes();
    } catch (IOException error) {
      error.printStackTrace();
    }
    System.exit(0);
  }
}
