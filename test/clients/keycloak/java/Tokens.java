import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/** Gets access tokens with the client credentials grant, and renews one of them in the background. */
final class Tokens {
  static final AtomicInteger renewals = new AtomicInteger();
  private static final int RENEW_EVERY_MS = 3000;
  private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static volatile String current;

  static String current() {
    return current;
  }

  static void start() throws Exception {
    // Keycloak responds slowly to its first request, which would use up much of a short token's lifetime.
    fetch("billing");
    current = fetch("billing");
    var renewer = new Thread(() -> {
      while (true) {
        try {
          Thread.sleep(RENEW_EVERY_MS);
          current = fetch("billing");
          renewals.incrementAndGet();
        } catch (Exception error) {
          error.printStackTrace();
        }
      }
    });
    renewer.setDaemon(true);
    renewer.start();
  }

  static String fetch(String client) throws Exception {
    var form = "grant_type=client_credentials&client_id=%1$s&client_secret=%1$s-secret".formatted(client);
    var request = HttpRequest.newBuilder(URI.create(System.getenv("CLIENTS_ISSUER") + "/protocol/openid-connect/token"))
        .header("content-type", "application/x-www-form-urlencoded").POST(HttpRequest.BodyPublishers.ofString(form)).build();
    return field(HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body(), "access_token");
  }

  static String keyId(String token) {
    return field(new String(Base64.getUrlDecoder().decode(token.split("\\.")[0])), "kid");
  }

  static void awaitRenewals(int count) throws InterruptedException {
    int wanted = renewals.get() + count;
    Cases.await(() -> count + " renewals", 30 * count, () -> renewals.get() >= wanted);
  }

  private static String field(String json, String name) {
    var match = Pattern.compile("\"" + name + "\"\\s*:\\s*\"([^\"]+)\"").matcher(json);
    if (!match.find()) throw new IllegalStateException("no " + name + " in " + json);
    return match.group(1);
  }
}
