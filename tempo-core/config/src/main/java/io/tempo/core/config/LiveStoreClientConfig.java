package io.tempo.core.config;

/** Block {@code live_store_client}: how queriers ask live-stores. */
public record LiveStoreClientConfig(GrpcClientConfig grpcClientConfig) {
}
