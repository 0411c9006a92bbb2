/**
 * How clients reach Kafka's brokers: addresses, TLS and authentication. {@link
 * io.tempo.core.ingest.kafka.client.KafkaClientSettings} makes their settings, and {@link
 * io.tempo.core.ingest.kafka.client.KafkaClients} the clients. Nothing here knows what the records
 * hold.
 */
package io.tempo.core.ingest.kafka.client;
