/**
 * Forwarders send copies of a tenant's spans to other OTLP/gRPC endpoints. {@link
 * io.tempo.distributor.forward.Forwarders} sits in front of the sink that stores; it never delays
 * or fails ingestion.
 */
package io.tempo.distributor.forward;
