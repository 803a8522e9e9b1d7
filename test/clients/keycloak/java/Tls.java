import java.io.FileInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The servers' CA and the client certificate, in the forms that the clients need. */
final class Tls {
  private static final String CA_FILE = System.getenv("CLIENTS_CA_FILE");
  private static final String CERT_FILE = System.getenv("CLIENTS_CERT_FILE");
  private static final String KEY_FILE = System.getenv("CLIENTS_KEY_FILE");

  /** These settings apply to all classic clients in the JVM. The certificate's user has no rights on the other cases' topics. */
  static void configureClassicClients() {
    System.setProperty("tls.test.mode.enable", "false");
    System.setProperty("tls.client.authServer", "true");
    System.setProperty("tls.client.trustCertPath", CA_FILE);
    System.setProperty("tls.client.certPath", CERT_FILE);
    System.setProperty("tls.client.keyPath", KEY_FILE);
  }

  static SSLContext context(boolean hasCertificate) throws Exception {
    var context = SSLContext.getInstance("TLS");
    context.init(hasCertificate ? keys().getKeyManagers() : null, trust().getTrustManagers(), null);
    return context;
  }

  static TrustManagerFactory trust() throws Exception {
    var store = emptyStore();
    store.setCertificateEntry("ca", certificate(CA_FILE));
    var factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return factory;
  }

  static KeyManagerFactory keys() throws Exception {
    byte[] encoded = Base64.getMimeDecoder().decode(Files.readString(Path.of(KEY_FILE)).replaceAll("-----.*-----", ""));
    var key = KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(encoded));
    var store = emptyStore();
    store.setKeyEntry("client", key, new char[0], new Certificate[] {certificate(CERT_FILE)});
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, new char[0]);
    return factory;
  }

  private static KeyStore emptyStore() throws Exception {
    var store = KeyStore.getInstance("JKS");
    store.load(null);
    return store;
  }

  private static Certificate certificate(String path) throws Exception {
    try (var file = new FileInputStream(path)) {
      return CertificateFactory.getInstance("X.509").generateCertificate(file);
    }
  }
}
