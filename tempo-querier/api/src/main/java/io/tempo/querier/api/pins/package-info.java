/** Pins and unpins traces, within the limits of tenants and without evading redactions. */
package io.tempo.querier.api.pins;
