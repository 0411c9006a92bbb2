package io.tempo.core.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;

import io.tempo.core.config.ClientTlsConfig;
import io.tempo.core.config.ListenerTlsConfig;
import io.tempo.core.config.schema.Secret;
import io.tempo.core.server.AuthGate;
import io.tempo.core.server.ListenerTls;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.ServerDefaults;
import io.tempo.core.testing.ChildJvm;

import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;

/** The forms in which tools write keys, and in which editors leave them. */
final class KeyFormsTest {

    /** What {@code openssl ecparam -genkey} writes before a key on the curve P-256. */
    private static final String EC_PARAMETERS =
            "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";

    @TempDir private Path folder;

    @ParameterizedTest
    @CsvSource({
        "EC, BEGIN EC PRIVATE KEY, plain",
        "EC, BEGIN EC PRIVATE KEY, with parameters",
        "EC, BEGIN PRIVATE KEY, indented",
        "EC, BEGIN EC PRIVATE KEY, in one file",
        "RSA, BEGIN RSA PRIVATE KEY, with trailing spaces",
        "RSA, BEGIN PRIVATE KEY, from Windows",
        "Ed25519, BEGIN PRIVATE KEY, plain",
    })
    void listenersAndClientsUseAKeyOnlyWithItsOwnCertificate(
            String type, String label, String layout) throws Exception {
        KeyPair pair = generate(type);
        String certificate = certificateOf(pair);
        String key =
                pem(
                        label.equals("BEGIN PRIVATE KEY")
                                ? new JcaPKCS8Generator(pair.getPrivate(), null)
                                : pair.getPrivate());
        assertThat(key).contains(label);
        boolean isOneFile = layout.equals("in one file");
        String keyFile =
                write(
                        "key",
                        isOneFile
                                ? certificate + key
                                : layout.equals("with parameters") ? EC_PARAMETERS + key : key,
                        layout);
        String certFile = isOneFile ? keyFile : write("cert", certificate, layout);

        assertThat(statusWithMutualTls(certFile, keyFile)).isEqualTo(200);

        for (String otherType : List.of(type, type.equals("EC") ? "Ed25519" : "EC")) {
            String other = write("other", certificateOf(generate(otherType)), layout);
            assertThatThrownBy(() -> listener(other, keyFile))
                    .hasMessage(
                            "tls.key_file %s is not the key of tls.cert_file %s", keyFile, other);
            assertThatThrownBy(() -> client(other, keyFile))
                    .hasMessageContaining("is not the key of");
        }
    }

    @Test
    void aKeyThatIsRestrictedToPssMustAlsoBeThatOfItsCertificate() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSASSA-PSS");
        var pss = new PSSParameterSpec("SHA-384", "MGF1", MGF1ParameterSpec.SHA384, 48, 1);
        generator.initialize(new RSAKeyGenParameterSpec(2048, RSAKeyGenParameterSpec.F4, pss));
        KeyPair pair = generator.generateKeyPair();
        KeyPair signed = new KeyPair(pair.getPublic(), generate("EC").getPrivate());
        PemSource certificate = new PemSource("cert", certificateOf(signed));
        PemSource own = new PemSource("own", pem(new JcaPKCS8Generator(pair.getPrivate(), null)));
        PemSource other =
                new PemSource(
                        "other",
                        pem(new JcaPKCS8Generator(generator.generateKeyPair().getPrivate(), null)));

        assertThat(PemSource.identity(certificate, own).privateKey()).isEqualTo(pair.getPrivate());
        assertThatThrownBy(() -> PemSource.identity(certificate, other))
                .hasMessage("other is not the key of cert");
    }

    @Test
    void theEnvironmentAddsAuthoritiesToThoseOfJava() throws Exception {
        Path certificates = Files.createDirectory(folder.resolve("certs"));
        List<String> own =
                List.of(
                        write("file.pem", certificateOf(generate("EC")), "plain"),
                        write("certs/1a2b3c4d.0", certificateOf(generate("EC")), "plain"));
        write("certs/README", "not a certificate", "plain");
        String folders = folder.resolve("missing") + File.pathSeparator + certificates;

        List<X509Certificate> usual = List.of(SystemTrustStore.load(Map.of()).getAcceptedIssuers());
        assertThat(
                        SystemTrustStore.load(
                                        Map.of(
                                                "SSL_CERT_FILE",
                                                own.get(0),
                                                "SSL_CERT_DIR",
                                                folders))
                                .getAcceptedIssuers())
                .hasSize(usual.size() + 2)
                .containsAll(usual)
                .containsAll(PemSource.read("", own.get(0)).certificates())
                .containsAll(PemSource.read("", own.get(1)).certificates());
    }

    @Test
    void aDamagedCertificateIsSkippedInABundleButNotInAChain() throws Exception {
        KeyPair pair = generate("EC");
        String certificate = certificateOf(pair);
        String damaged = certificate.substring(0, 100) + "\n-----END CERTIFICATE-----\n";
        String own = write("own", certificate, "plain");
        String key = write("key", pem(pair.getPrivate()), "plain");
        String bundle = write("bundle", damaged + certificate + damaged, "plain");
        X509Certificate intact = PemSource.read("", own).certificates().getFirst();

        assertThat(SystemTrustStore.load(Map.of("SSL_CERT_FILE", bundle)).getAcceptedIssuers())
                .contains(intact);
        assertThat(
                        ClientTls.trusting("ca", bundle)
                                .authorities()
                                .orElseThrow()
                                .getAcceptedIssuers())
                .containsExactly(intact);
        assertThatThrownBy(() -> ClientTls.trusting("ca", write("bad", damaged, "plain")))
                .hasMessageEndingWith("is not a certificate in PEM");
        assertThatThrownBy(() -> listener(bundle, key))
                .hasMessageEndingWith("is not a certificate in PEM");
    }

    @Test
    void aKeyWithWhichTlsCannotSignIsRefused() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(512);
        KeyPair pair = generator.generateKeyPair();
        String certificate = write("cert", certificateOf(pair), "plain");
        String key = write("key", pem(pair.getPrivate()), "plain");

        assertThatThrownBy(() -> listener(certificate, key))
                .hasMessageStartingWith("tls.key_file %s cannot be used for TLS", key);
        assertThatThrownBy(() -> client(certificate, key))
                .hasMessageStartingWith("tls.tls_key_path %s cannot be used for TLS", key);
    }

    @Test
    void aListenerServesAChainThatRepeatsACertificate() throws Exception {
        KeyPair pair = generate("EC");
        String certFile = write("cert", certificateOf(pair).repeat(2), "plain");
        String keyFile = write("key", pem(pair.getPrivate()), "plain");

        assertThat(statusWithMutualTls(certFile, keyFile)).isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource({"true, status 200", "false, which is not in the system's authorities"})
    void javasDefaultClientTrustsTheAuthoritiesOfTheEnvironment(boolean isNamed, String outcome)
            throws Exception {
        KeyPair pair = generate("EC");
        String certFile = write("cert", certificateOf(pair), "plain");
        String keyFile = write("key", pem(pair.getPrivate()), "plain");
        ListenerTlsConfig config =
                new ListenerTlsConfig("", new Secret(""), "", certFile, keyFile, "", "");
        try (Server server = start(ListenerTls.of("tls", config, List.of(), ""));
                ChildJvm client =
                        ChildJvm.of(Get.class, "https://127.0.0.1:" + server.activeLocalPort())
                                .environment(Map.of("SSL_CERT_FILE", isNamed ? certFile : ""))
                                .start(folder.resolve("output"))) {
            client.awaitEnd();
            assertThat(client.output()).contains(outcome);
        }
    }

    /** In a process of its own, since the authorities apply to a whole process. */
    static final class Get {
        public static void main(String[] url) throws Exception {
            SystemTrustStore.install();
            try (HttpClient client = HttpClient.newHttpClient()) {
                HttpRequest request = HttpRequest.newBuilder(URI.create(url[0])).build();
                System.out.println(
                        "status " + client.send(request, BodyHandlers.discarding()).statusCode());
            }
        }
    }

    private static Server start(ListenerTls tls) throws IOException {
        Server server =
                ServerDefaults.builder(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                                tls,
                                AuthGate.open(false),
                                Duration.ZERO)
                        .service("/", RoutePermission.OPEN.apply((_, _) -> HttpResponse.of(200)))
                        .build();
        ServerDefaults.start(server);
        return server;
    }

    private static int statusWithMutualTls(String certFile, String keyFile) throws IOException {
        ClientFactoryBuilder clients = ClientFactory.builder();
        client(certFile, keyFile).applyTo(clients);
        try (ClientFactory factory = clients.build();
                Server server = start(listener(certFile, keyFile))) {
            return WebClient.builder("https://127.0.0.1:" + server.activeLocalPort())
                    .factory(factory)
                    .build()
                    .blocking()
                    .get("/")
                    .status()
                    .code();
        }
    }

    private static ListenerTls listener(String certFile, String keyFile) throws IOException {
        ListenerTlsConfig config =
                new ListenerTlsConfig(
                        "",
                        new Secret(""),
                        "",
                        certFile,
                        keyFile,
                        certFile,
                        "RequireAndVerifyClientCert");
        return ListenerTls.of("tls", config, List.of(), "");
    }

    private static ClientTls client(String certFile, String keyFile) throws IOException {
        return ClientTls.of(
                "tls", new ClientTlsConfig(certFile, keyFile, certFile, "", false, List.of(), ""));
    }

    private String write(String name, String pem, String layout) throws IOException {
        String text =
                switch (layout) {
                    case "indented" -> pem.indent(4);
                    case "with trailing spaces" -> pem.replace("\n", " \n");
                    case "from Windows" -> "\uFEFF" + pem.replace("\n", "\r\n");
                    default -> pem;
                };
        return Files.writeString(folder.resolve(name), text).toString();
    }

    private static KeyPair generate(String type) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(type, new BouncyCastleProvider());
        if (type.equals("EC")) {
            generator.initialize(new ECGenParameterSpec("secp256r1"));
        }
        return generator.generateKeyPair();
    }

    private static String certificateOf(KeyPair pair) throws Exception {
        X500Name name = new X500Name("CN=test");
        Instant now = Instant.now();
        String type = pair.getPublic().getAlgorithm();
        String signature =
                type.startsWith("Ed")
                        ? type
                        : type.equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
        return pem(
                new JcaX509v3CertificateBuilder(
                                name,
                                BigInteger.ONE,
                                Date.from(now.minusSeconds(3600)),
                                Date.from(now.plusSeconds(3600)),
                                name,
                                pair.getPublic())
                        .addExtension(
                                Extension.subjectAlternativeName,
                                false,
                                new GeneralNames(
                                        new GeneralName(GeneralName.iPAddress, "127.0.0.1")))
                        .build(
                                new JcaContentSignerBuilder(signature)
                                        .setProvider(new BouncyCastleProvider())
                                        .build(pair.getPrivate())));
    }

    private static String pem(Object content) throws IOException {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            writer.writeObject(content);
        }
        return text.toString().replace("\r", "");
    }
}
