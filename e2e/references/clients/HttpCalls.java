import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;

/**
 * Java's standard HTTP client with default settings, which offers an HTTP/2 upgrade with every request. Prints the
 * status, version and body of each response.
 */
public class HttpCalls {
    public static void main(String[] args) throws Exception {
        String topic = args[0];
        HttpClient client = HttpClient.newHttpClient();
        print(client, HttpRequest.newBuilder(URI.create(topic + "/values")).POST(BodyPublishers.ofString("from java")));
        print(client, HttpRequest.newBuilder(URI.create(topic + "/values")));
    }

    private static void print(HttpClient client, HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = client.send(request.build(), BodyHandlers.ofString());
        System.out.println(response.statusCode() + " " + response.version() + " " + response.body().strip());
    }
}
