package io.tempo.core.config;

import java.time.Duration;
import java.util.Map;

/**
 * The configuration block {@code storage.trace.gcs}.
 *
 * @param chunkBufferSize bytes of a chunk of a resumable upload; 0 for the default
 * @param endpoint URL of the JSON API; "" for Google's
 * @param hedgeRequestsAt after which a read is repeated in parallel; zero for never
 * @param insecure no credentials and no check of certificates, for emulators
 * @param maxRetries the retries of a request after its first attempt
 */
public record GcsConfig(
        String bucketName,
        String prefix,
        long chunkBufferSize,
        String endpoint,
        Duration hedgeRequestsAt,
        int hedgeRequestsUpTo,
        boolean insecure,
        String objectCacheControl,
        Map<String, String> objectMetadata,
        int listBlocksConcurrency,
        int maxRetries) {}
