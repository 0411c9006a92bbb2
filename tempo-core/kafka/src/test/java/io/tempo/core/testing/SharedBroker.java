package io.tempo.core.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * One real broker for all tests of a JVM, which ends with it. Tests have topics and groups of their
 * own, and leave the broker running. It speaks TLS as well, and requires the certificate {@link
 * #client}.
 *
 * <p>A class that uses it has the resource lock {@link #LOCK}, since some tests restart the broker.
 */
public final class SharedBroker {

    /** The name of the resource that JUnit gives to one test class at a time. */
    public static final String LOCK = "io.tempo.core.testing.SharedBroker";

    /** The broker's name in its certificate. */
    public static final String TLS_NAME = "broker.internal";

    private static SharedBroker shared;

    private final TestCertificates.Pair own;
    private final TestCertificates.Pair client;
    private final KafkaBroker broker;

    private SharedBroker() throws IOException {
        Path directory = TestFolders.create("kafka");
        own = TestCertificates.make(directory, "broker", "dns:" + TLS_NAME);
        client = TestCertificates.make(directory, "client", "dns:client");
        broker = KafkaBroker.start(directory.resolve("broker"), own, client.certificate());
        Runtime.getRuntime().addShutdownHook(new Thread(() -> end(broker, directory)));
    }

    private static void end(KafkaBroker broker, Path directory) {
        broker.kill();
        try {
            TestFolders.delete(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static synchronized SharedBroker shared() {
        if (shared == null) {
            try {
                shared = new SharedBroker();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return shared;
    }

    /** The broker; the first call waits until it is ready. */
    public static KafkaBroker get() {
        return shared().broker;
    }

    /** The broker's certificate. */
    public static Path certificate() {
        return shared().own.certificate();
    }

    /** The certificate that clients show, and its key. */
    public static TestCertificates.Pair client() {
        return shared().client;
    }
}
