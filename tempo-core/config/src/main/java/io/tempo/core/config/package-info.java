/**
 * The typed configuration: one immutable record for each YAML block, with {@link
 * io.tempo.core.config.Config} at the top. Values have been validated by {@code config.loader}, so
 * components trust them.
 *
 * <p>The main groups of records:
 *
 * <ul>
 *   <li>Listeners and clients: {@code ServerConfig}, {@code AuthConfig}, {@code GrpcClientConfig}.
 *   <li>Ingest: {@code DistributorConfig}, {@code IngestConfig}, {@code LiveStoreConfig}, {@code
 *       BlockBuilderConfig}, {@code PeersConfig} and {@code MetricsGeneratorConfig}.
 *   <li>Queries: {@code QueryFrontendConfig}, {@code QuerierConfig} and {@code UiConfig}.
 *   <li>Storage: {@code StorageConfig}, with a record for each kind of store, {@code
 *       BackendSchedulerConfig} and {@code BackendWorkerConfig}.
 *   <li>Tenants: {@code OverridesConfig} and {@code OverrideLimits}.
 * </ul>
 */
package io.tempo.core.config;
