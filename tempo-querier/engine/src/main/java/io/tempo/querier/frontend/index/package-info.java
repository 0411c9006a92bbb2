/**
 * Plans the index jobs of a query, and merges their results into the selection of row groups that
 * still need a scan. This package reads only the catalog, which lists the index files. The files
 * themselves are read by {@link io.tempo.querier.index}.
 */
package io.tempo.querier.frontend.index;
