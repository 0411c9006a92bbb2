/**
 * Takes spans in. Receivers listen for OTLP, Zipkin and Jaeger, or consume a Kafka topic; {@code
 * format} converts to OTLP. The distributor applies the tenant's limits and passes the spans to a
 * {@link io.tempo.core.ingest.SpanSink}. It builds no object per OTLP span, and does not know what
 * becomes of a batch after the sink has taken it.
 */
package io.tempo.distributor;
