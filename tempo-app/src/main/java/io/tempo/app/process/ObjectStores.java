package io.tempo.app.process;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.azure.AzureObjectStore;
import io.tempo.core.storage.gcs.GcsObjectStore;
import io.tempo.core.storage.s3.S3ObjectStore;

import java.io.IOException;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;

/** Opens the object store that {@code storage.trace} names. */
public final class ObjectStores {

    /**
     * Loggers of the clients, turned off: Azure's log each exception that they also throw, and the
     * others log tokens at debug level. Kept here, since unreferenced loggers lose their level.
     */
    private static final List<Logger> SILENCED =
            Stream.of(
                            "com.azure",
                            "com.microsoft.aad",
                            "reactor",
                            "com.google.api.client",
                            "com.google.auth",
                            "org.apache.http")
                    .map(Logger::getLogger)
                    .toList();

    static {
        SILENCED.forEach(logger -> logger.setLevel(Level.OFF));
    }

    private ObjectStores() {}

    /**
     * Opens the store. The libraries of other backends are not loaded.
     *
     * @throws IOException naming the key that is wrong, or the store and its response
     */
    public static ObjectStore open(StorageConfig.Trace trace, MeterRegistry metrics)
            throws IOException {
        return switch (trace.backend()) {
            case LOCAL -> {
                try {
                    yield new LocalObjectStore(trace.local().path());
                } catch (IOException e) {
                    throw FileFailure.of("storage.trace.local.path", e);
                }
            }
            case S3 -> S3ObjectStore.open(trace.s3(), metrics);
            case GCS -> GcsObjectStore.open(trace.gcs(), metrics);
            case AZURE -> AzureObjectStore.open(trace.azure(), metrics);
        };
    }

    /**
     * Checks the configuration of the store without opening it or sending a request.
     *
     * @throws IOException naming the key that is wrong
     */
    static void check(StorageConfig.Trace trace) throws IOException {
        switch (trace.backend()) {
            case S3 -> S3ObjectStore.check(trace.s3());
            case GCS -> GcsObjectStore.check(trace.gcs());
            case AZURE -> AzureObjectStore.check(trace.azure());
            case LOCAL -> {}
        }
    }
}
