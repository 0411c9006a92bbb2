/**
 * Plans the index jobs of a query, and merges their results into the selection of row groups that
 * still need a scan. Reads no index file except the catalog; {@link io.tempo.querier.index} does.
 */
package io.tempo.querier.frontend.index;
