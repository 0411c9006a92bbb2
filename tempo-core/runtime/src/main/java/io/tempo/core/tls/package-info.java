/**
 * Certificates, keys and cipher suites from the configuration, and the TLS of all clients. Each
 * client library gets its settings from {@link io.tempo.core.tls.ClientTls}.
 */
package io.tempo.core.tls;
