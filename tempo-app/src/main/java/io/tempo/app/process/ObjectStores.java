package io.tempo.app.process;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.s3.S3ObjectStore;

import java.io.IOException;

/** Opens the place that {@code storage.trace} names. */
public final class ObjectStores {

    private ObjectStores() {}

    /**
     * Opens the store. Classes for other places than the configured one are not loaded.
     *
     * @throws IOException naming the key of what cannot be used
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
            case GCS, AZURE ->
                    throw new IOException(
                            "storage.trace.backend "
                                    + trace.backend()
                                    + " is not supported by this build: use local or s3");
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
            case LOCAL, GCS, AZURE -> {}
        }
    }
}
