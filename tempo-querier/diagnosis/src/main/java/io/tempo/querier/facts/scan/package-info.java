/**
 * The input of a query on facts. {@code FactSource} gives the facts of a row group, {@code
 * SelectedTraces} says which of its traces the query covers, and {@code CountedTrace} is one of
 * these traces.
 */
package io.tempo.querier.facts.scan;
