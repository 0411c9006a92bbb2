/**
 * The processors that turn spans into metrics. {@link
 * io.tempo.metricsgen.processor.TenantProcessors} reads each span of a tenant once, and adds to the
 * series of the tenant's {@link io.tempo.metricsgen.registry.SeriesRegistry}. No span becomes an
 * object. Not thread-safe.
 */
package io.tempo.metricsgen.processor;
