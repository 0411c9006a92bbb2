package io.tempo.core.storage.azure;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.azure.storage.blob.BlobContainerClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.common.StorageSharedKeyCredential;

import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.bucket.Bucket;

import java.io.BufferedReader;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Microsoft's emulator of Azure Blob Storage, in memory, one for all tests of a JVM. Without {@code
 * azurite-blob} on the path tests are skipped, or fail with {@code -Dazurite=required}.
 */
public final class Azurite {

    static final String ACCOUNT = "tempo";
    static final String KEY = "a2V5LW9mLXRoZS10ZXN0cw==";

    private static final Pattern LISTENING = Pattern.compile("listens on http://127.0.0.1:(\\d+)");

    private static Azurite shared;

    private final int port;
    private final AtomicInteger containers = new AtomicInteger();

    private Azurite(int port) {
        this.port = port;
    }

    /** Starts the emulator on the first call; it ends with the JVM. */
    public static synchronized Azurite shared() throws IOException {
        if (shared == null) {
            shared = start();
        }
        return shared;
    }

    private static Azurite start() throws IOException {
        ProcessBuilder command =
                new ProcessBuilder(
                                "azurite-blob",
                                "--blobHost=127.0.0.1",
                                "--blobPort=0",
                                "--inMemoryPersistence",
                                "--disableTelemetry",
                                "--silent")
                        .redirectErrorStream(true);
        command.environment().put("AZURITE_ACCOUNTS", ACCOUNT + ':' + KEY);
        Process process;
        try {
            process = command.start();
        } catch (IOException e) {
            assumeTrue("required".equals(System.getProperty("azurite")), "run .ci/install-azurite");
            throw e;
        }
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        BufferedReader output = process.inputReader();
        StringBuilder lines = new StringBuilder();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            Matcher listening = LISTENING.matcher(line);
            if (listening.find()) {
                return new Azurite(Integer.parseInt(listening.group(1)));
            }
            lines.append(line).append('\n');
        }
        throw new IOException("Azurite did not start:\n" + lines);
    }

    public int port() {
        return port;
    }

    /** Makes an empty container and returns its name. */
    public String newContainer() {
        String name = "container-" + containers.incrementAndGet();
        new BlobContainerClientBuilder()
                .endpoint("http://127.0.0.1:" + port + '/' + ACCOUNT)
                .containerName(name)
                .credential(new StorageSharedKeyCredential(ACCOUNT, KEY))
                .serviceVersion(BlobServiceVersion.V2023_11_03)
                .httpClient(
                        AzureConnection.http(HttpProxies.ofEnvironment(Map.of()), Bucket.SILENCE))
                .buildClient()
                .create();
        return name;
    }

    /** The keys of {@code storage.trace.azure} for a container, as YAML without braces. */
    public static String yaml(int port, String container) {
        return "storage_account_name: %s, storage_account_key: '%s', container_name: %s, endpoint_suffix: '127.0.0.1:%d'"
                .formatted(ACCOUNT, KEY, container, port);
    }
}
