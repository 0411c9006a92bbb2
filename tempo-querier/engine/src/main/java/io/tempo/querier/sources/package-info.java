/**
 * The data that a query sees: a consistent view of recent data and stored blocks ({@link
 * io.tempo.querier.sources.Sources}).
 */
package io.tempo.querier.sources;
