/** Which traces of a row group a query on facts reads, and how it sees one of them. */
package io.tempo.querier.facts.scan;
