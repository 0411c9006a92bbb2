package io.tempo.app.process;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.StoreConfig;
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

/** Opens the object store that a configuration names. */
public final class ObjectStores {

    /**
     * The loggers of cloud clients, which are turned off. Azure's log each exception that they also
     * throw, and the others log tokens at debug level. The references are kept because unreferenced
     * loggers lose their level.
     */
    private static final List<Logger> SILENCED_LOGGERS =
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
        SILENCED_LOGGERS.forEach(logger -> logger.setLevel(Level.OFF));
    }

    private ObjectStores() {}

    /**
     * Opens the store. The libraries of other backends are not loaded.
     *
     * @throws IOException naming the key that is wrong, or the store and its response
     */
    public static ObjectStore open(StoreConfig config, MeterRegistry metrics) throws IOException {
        return open(config, LocalObjectStore.Guard.NONE, metrics);
    }

    /** Opens the store, with a guard that applies if it is a local folder. */
    static ObjectStore open(StoreConfig config, LocalObjectStore.Guard guard, MeterRegistry metrics)
            throws IOException {
        return switch (config.kind()) {
            case LOCAL -> {
                try {
                    yield new LocalObjectStore(config.local().path(), guard);
                } catch (IOException e) {
                    throw FileFailure.of(config.key() + ".local.path", e);
                }
            }
            case S3 -> S3ObjectStore.open(config.key() + ".s3", config.s3(), metrics);
            case GCS -> GcsObjectStore.open(config.key() + ".gcs", config.gcs(), metrics);
            case AZURE -> AzureObjectStore.open(config.key() + ".azure", config.azure(), metrics);
        };
    }

    /**
     * Checks the configuration of the store without opening it or sending a request.
     *
     * @throws IOException naming the key that is wrong
     */
    static void check(StoreConfig config) throws IOException {
        switch (config.kind()) {
            case S3 -> S3ObjectStore.check(config.key() + ".s3", config.s3());
            case GCS -> GcsObjectStore.check(config.key() + ".gcs", config.gcs());
            case AZURE -> AzureObjectStore.check(config.key() + ".azure", config.azure());
            case LOCAL -> {}
        }
    }
}
