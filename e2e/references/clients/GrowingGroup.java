import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Measures how long a consumer group takes to assign new partitions: GrowingGroup SERVERS MEMBERS BEFORE NEW ROUNDS.
 * Each round uses its own topic and group. It prints the milliseconds from the CreatePartitions request to its
 * response, and until all partitions are assigned.
 */
public class GrowingGroup {
  static final long ASSIGNMENT_TIMEOUT_S = 200;
  /** Longer than `consumer.assignment.interval.ms`, so that the group has settled before its topic grows. */
  static final long REST_MS = 2_000;

  /** Each partition's owner, as reported by the rebalance callbacks. */
  final Map<TopicPartition, String> owners = new ConcurrentHashMap<>();
  final String servers;
  final String name;
  volatile boolean stopping;

  GrowingGroup(String servers, int round) {
    this.servers = servers;
    this.name = "growing-" + round;
  }

  public static void main(String[] args) throws Exception {
    int members = Integer.parseInt(args[1]), before = Integer.parseInt(args[2]), added = Integer.parseInt(args[3]);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
      for (int round = 0; round < Integer.parseInt(args[4]); round++)
        new GrowingGroup(args[0], round).run(admin, members, before, added);
    }
    System.exit(0);
  }

  void run(Admin admin, int members, int before, int added) throws Exception {
    admin.createTopics(List.of(new NewTopic(name, before, (short) 3))).all().get();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < members; i++) threads.add(new Thread(this::consume));
    for (Thread thread : threads) thread.start();
    until(members, before);
    Thread.sleep(REST_MS);
    long start = System.nanoTime();
    admin.createPartitions(Map.of(name, NewPartitions.increaseTo(before + added))).all().get();
    long created = System.nanoTime();
    until(members, before + added);
    long shared = System.nanoTime();
    System.out.println((created - start) / 1_000_000 + " " + (shared - start) / 1_000_000);
    stopping = true;
    for (Thread thread : threads) thread.join();
    admin.deleteTopics(List.of(name)).all().get();
  }

  void until(int members, int partitions) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(ASSIGNMENT_TIMEOUT_S);
    while (owners.size() < partitions || new HashSet<>(owners.values()).size() < members) {
      if (System.nanoTime() > deadline)
        throw new IllegalStateException(owners.size() + " of " + partitions + " partitions are assigned after " + ASSIGNMENT_TIMEOUT_S + " s");
      Thread.sleep(2);
    }
  }

  void consume() {
    Map<String, Object> settings = Map.of("bootstrap.servers", servers, "group.id", name, "group.protocol", "consumer",
        "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class,
        "auto.offset.reset", "earliest");
    String member = Thread.currentThread().getName();
    try (Consumer<String, String> consumer = new KafkaConsumer<>(settings)) {
      consumer.subscribe(List.of(name), new ConsumerRebalanceListener() {
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
          for (TopicPartition partition : partitions) owners.put(partition, member);
        }

        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
          for (TopicPartition partition : partitions) owners.remove(partition, member);
        }
      });
      while (!stopping) consumer.poll(Duration.ofMillis(100));
    }
  }
}
