import com.fasterxml.jackson.databind.JsonNode;
import java.util.*;
import java.util.stream.*;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.state.*;

/** The user functions of an operator. `functions.ts` computes the same results. */
record Functions(int id, JsonNode operator) {
  static final List<String> KEYS = List.of("a", "ab", "b", "", "é😀", "a\0");

  static String text(Object value) {
    if (value instanceof Windowed<?> key) return key.key() + "@" + key.window().start() + "-" + key.window().end();
    if (value instanceof ValueAndTimestamp<?> stamped) return text(stamped.value()) + "@" + stamped.timestamp();
    if (value instanceof VersionedRecord<?> version) return text(version.value()) + "@" + version.timestamp();
    return String.valueOf(value);
  }

  private static String join(String separator, Object[] parts) {
    return Arrays.stream(parts).map(Functions::text).collect(Collectors.joining(separator));
  }

  int pick(int count, Object... parts) {
    int hash = id * 31 + count;
    for (char unit : join("|", parts).toCharArray()) hash = (hash ^ unit) * 0x01000193;
    return (((hash ^ (hash >>> 15)) * 0x2c1b3c6d) >>> 8) % count;
  }

  boolean test(Object... parts) {
    return pick(3, parts) != 0;
  }

  String key(Object... parts) {
    return isNull(parts) ? null : KEYS.get(pick(4, parts));
  }

  String value(String label, Object... parts) {
    if (operator.path("throws").asBoolean() && pick(5, parts) == 0) throw new IllegalStateException("rejected");
    if (isNull(parts)) return null;
    String value = label + "(" + join(",", parts) + ")";
    return value.length() > 100 ? "#" + pick(1_000_000, value) : value;
  }

  List<Object> values(Object key, Object value) {
    List<Object> values = new ArrayList<>();
    for (int at = 0; at < pick(3, key, value); at++) values.add(value("flat", at, key, value));
    return values;
  }

  private boolean isNull(Object[] parts) {
    return operator.path("nulls").asBoolean() && pick(7, parts) == 0;
  }
}
