/**
 * Converts the span formats of Zipkin and Jaeger, and saved trace files, to OTLP protobuf. A format
 * is a {@link io.tempo.distributor.format.SpanDecoder}; code behind it sees only OTLP. Nothing here
 * knows about transports, tenants or limits.
 *
 * <p>Decoders read one span at a time, so memory grows with the converted output and not with
 * lengths or counts that the input declares.
 */
package io.tempo.distributor.format;
