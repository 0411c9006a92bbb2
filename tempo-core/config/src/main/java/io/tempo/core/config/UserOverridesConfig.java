package io.tempo.core.config;

import java.time.Duration;
import java.util.Locale;

/**
 * Block {@code overrides.user_configurable_overrides}: limits that are set through {@code
 * /api/overrides}.
 *
 * @param pollInterval between reads of the stored limits; zero to read them only at the start
 */
public record UserOverridesConfig(boolean enabled, Duration pollInterval, Client client, Api api) {

    /**
     * The store of the limits.
     *
     * @param backend "" for the store of the traces
     * @param confirmVersioning whether writes fail if the store refuses conditional ones
     */
    public record Client(
            String backend,
            boolean confirmVersioning,
            StorageConfig.Local local,
            S3Config s3,
            GcsConfig gcs,
            AzureConfig azure)
            implements StoreConfig {

        @Override
        public String key() {
            return "overrides.user_configurable_overrides.client";
        }

        /** Returns the kind of storage backend; only defined if {@link #backend} is set. */
        @Override
        public StorageBackend kind() {
            return StorageBackend.valueOf(backend().toUpperCase(Locale.ROOT));
        }
    }

    /** Block {@code api}. */
    public record Api(boolean checkForConflictingRuntimeOverrides) {}
}
