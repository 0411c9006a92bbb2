package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;

import java.time.Duration;

/**
 * The configuration block {@code storage.trace.azure}.
 *
 * @param useFederatedToken authenticate by workload identity
 * @param userAssignedId client id of a user-assigned managed identity
 * @param endpointSuffix the domain below the account's name, or host:port of an emulator
 * @param maxBuffers blocks of one file that are uploaded at a time
 * @param bufferSize bytes of a block of an upload; 0 for the default
 * @param hedgeRequestsAt after which a read is repeated in parallel; zero for never
 */
public record AzureConfig(
        String storageAccountName,
        Secret storageAccountKey,
        boolean useManagedIdentity,
        boolean useFederatedToken,
        String userAssignedId,
        String containerName,
        String prefix,
        String endpointSuffix,
        int maxBuffers,
        long bufferSize,
        Duration hedgeRequestsAt,
        int hedgeRequestsUpTo) {}
