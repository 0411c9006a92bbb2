package io.tempo.core.config;

/** Block {@code backend_scheduler_client}: how backend-workers call the backend-scheduler. */
public record BackendSchedulerClientConfig(GrpcClientConfig grpcClientConfig) {}
