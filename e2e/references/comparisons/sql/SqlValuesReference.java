import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;

/** Reads one operation per line and prints Java's result, or "error". */
public class SqlValuesReference {
  public static void main(String[] args) throws Exception {
    var output = new StringBuilder();
    for (String line : new BufferedReader(new InputStreamReader(System.in)).lines().toList()) {
      try {
        output.append(evaluate(line.split(" ")));
      } catch (ArithmeticException | java.time.DateTimeException e) {
        output.append("error");
      }
      output.append('\n');
    }
    System.out.print(output);
  }

  static Object evaluate(String[] w) {
    return switch (w[0]) {
      case "int" -> Math.toIntExact(integer(w[1], Long.parseLong(w[2]), Long.parseLong(w[3])));
      case "long" -> integer(w[1], Long.parseLong(w[2]), Long.parseLong(w[3]));
      case "decimal" -> decimal(w[1], new BigDecimal(w[2]), new BigDecimal(w[3]), Integer.parseInt(w[4])).toPlainString();
      case "round" -> {
        var rounded = new BigDecimal(w[1]).setScale(Integer.parseInt(w[3]), RoundingMode.HALF_UP);
        yield rounded.precision() > Integer.parseInt(w[2]) ? "error" : rounded.toPlainString();
      }
      case "truncate" -> new BigDecimal(w[1]).toBigInteger().longValueExact();
      case "double" -> Double.parseDouble(w[1]);
      case "sum" -> {
        var sum = BigDecimal.ZERO;
        for (int i = 1; i < w.length; i++) sum = sum.add(new BigDecimal(Double.parseDouble(w[i])));
        yield Double.parseDouble(sum.toString());
      }
      case "format" -> DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS")
          .format(Instant.ofEpochMilli(Long.parseLong(w[1])).atOffset(ZoneOffset.UTC));
      case "parse" -> OffsetDateTime.parse(w[1]).toInstant().toEpochMilli();
      default -> throw new IllegalArgumentException(w[0]);
    };
  }

  static long integer(String operator, long a, long b) {
    return switch (operator) {
      case "+" -> Math.addExact(a, b);
      case "-" -> Math.subtractExact(a, b);
      case "*" -> Math.multiplyExact(a, b);
      case "/" -> BigInteger.valueOf(a).divide(BigInteger.valueOf(b)).longValueExact();
      default -> a % b;
    };
  }

  static BigDecimal decimal(String operator, BigDecimal a, BigDecimal b, int scale) {
    return switch (operator) {
      case "+" -> a.add(b);
      case "-" -> a.subtract(b);
      case "*" -> a.multiply(b);
      case "/" -> a.divide(b, scale, RoundingMode.HALF_UP);
      default -> a.remainder(b).setScale(scale);
    };
  }
}
