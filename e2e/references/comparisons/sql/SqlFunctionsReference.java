import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads one call per line, with tabs between the arguments, and prints what the JDK gives for it. */
public class SqlFunctionsReference {
  public static void main(String[] arguments) {
    PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines().forEach(line -> {
      try {
        out.println(call(line.split("\t", -1)));
      } catch (RuntimeException rejected) {
        out.println("null");
      }
    });
    out.flush();
  }

  static DateTimeFormatter formatter(String pattern, String zone) {
    return new DateTimeFormatterBuilder().parseCaseInsensitive().appendPattern(pattern).toFormatter(Locale.US)
        .withZone(ZoneId.of(zone));
  }

  static Object call(String[] call) {
    switch (call[0]) {
      case "TIMESTAMPTOSTRING":
        return formatter(call[2], call[3]).format(Instant.ofEpochMilli(Long.parseLong(call[1])));
      case "STRINGTOTIMESTAMP":
        return ZonedDateTime.parse(call[1], formatter(call[2], call[3])).toInstant().toEpochMilli();
      case "REGEXP_REPLACE":
        return call[1].replaceAll(call[2], call[3]);
      case "REGEXP_EXTRACT":
        Matcher matcher = Pattern.compile(call[1]).matcher(call[2]);
        return matcher.find() ? matcher.group(Integer.parseInt(call[3])) : null;
      case "URL_ENCODE_PARAM":
        return URLEncoder.encode(call[1], StandardCharsets.UTF_8);
      case "URL_DECODE_PARAM":
        return URLDecoder.decode(call[1], StandardCharsets.UTF_8);
      case "URL_EXTRACT_PROTOCOL":
        return URI.create(call[1]).getScheme();
      case "URL_EXTRACT_HOST":
        return URI.create(call[1]).getHost();
      case "URL_EXTRACT_PORT":
        return URI.create(call[1]).getPort() < 0 ? null : URI.create(call[1]).getPort();
      case "URL_EXTRACT_PATH":
        return URI.create(call[1]).getPath();
      case "URL_EXTRACT_QUERY":
        return URI.create(call[1]).getQuery();
      case "URL_EXTRACT_FRAGMENT":
        return URI.create(call[1]).getFragment();
      default:
        throw new AssertionError(call[0]);
    }
  }
}
