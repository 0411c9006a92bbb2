package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

/** Block {@code backend_scheduler_client}: how backend-workers call the backend-scheduler. */
public record BackendSchedulerClientConfig(GrpcClientConfig grpcClientConfig) {

    static BackendSchedulerClientConfig of(Section s) {
        return new BackendSchedulerClientConfig(
                GrpcClientConfig.of(s.section("grpc_client_config")));
    }
}
