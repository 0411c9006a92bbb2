/**
 * The data that a query sees: a consistent view of recent data and stored blocks ({@link
 * io.tempo.querier.sources.TenantSources}).
 */
package io.tempo.querier.sources;
