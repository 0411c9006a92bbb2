package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

/** Block {@code live_store_client}: how queriers ask live-stores. */
public record LiveStoreClientConfig(GrpcClientConfig grpcClientConfig) {

    static LiveStoreClientConfig of(Section s) {
        return new LiveStoreClientConfig(GrpcClientConfig.of(s.section("grpc_client_config")));
    }
}
