/**
 * Turns what users type or paste into TraceQL, and proposes other queries if a query finds nothing.
 * Only text is processed here: the caller supplies the names of attributes, and tries the queries.
 */
package io.tempo.querier.api.text;
