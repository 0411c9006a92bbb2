package io.tempo.core.config;

import java.nio.file.Path;
import java.time.Duration;

/** Block {@code storage}: blocks and where they are kept. */
public record StorageConfig(Trace trace) {

    /**
     * Block {@code storage.trace}.
     *
     * @param blocklistPoll between looks at which blocks there are; zero for the default
     * @param blocklistPollConcurrency blocks whose metadata is read at a time; 0 for the default
     * @param blocklistPollTenantConcurrency tenants polled at a time; 0 for 1
     * @param blocklistPollFallback whether blocks are listed where a tenant index cannot be read
     * @param blocklistPollStaleTenantIndex older indexes are not used; zero for any age
     * @param emptyTenantDeletionAge zero for the default
     * @param backend always set
     */
    public record Trace(
            BlockConfig block,
            Duration blocklistPoll,
            int blocklistPollConcurrency,
            int blocklistPollTenantConcurrency,
            boolean blocklistPollFallback,
            Duration blocklistPollStaleTenantIndex,
            int blocklistPollJitterMs,
            int blocklistPollTolerateConsecutiveErrors,
            int blocklistPollTolerateTenantFailures,
            boolean emptyTenantDeletionEnabled,
            Duration emptyTenantDeletionAge,
            StorageBackend backend,
            Local local,
            S3Config s3,
            GcsConfig gcs,
            AzureConfig azure)
            implements StoreConfig {

        public Trace {
            // As in Tempo, zero stands for the default.
            blocklistPoll = blocklistPoll.isPositive() ? blocklistPoll : Duration.ofMinutes(5);
        }

        @Override
        public String key() {
            return "storage.trace";
        }

        @Override
        public StorageBackend kind() {
            return backend();
        }

    }

    /**
     * The settings of the local storage backend.
     *
     * @param path the directory of all tenants
     */
    public record Local(Path path) {

    }
}
