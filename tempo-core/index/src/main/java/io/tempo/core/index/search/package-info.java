/**
 * The parts of an index that tell where a query can match: the times of row groups, the summary of
 * their fields and values, and the value index, which has the sorted hashes of values and trace
 * ids. {@link io.tempo.core.index.search.IndexSearch} is the entry for queries.
 */
package io.tempo.core.index.search;
