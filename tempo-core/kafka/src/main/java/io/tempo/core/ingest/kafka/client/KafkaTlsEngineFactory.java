package io.tempo.core.ingest.kafka.client;

import io.tempo.core.tls.ClientTls;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.security.auth.SslEngineFactory;

import java.security.KeyStore;
import java.util.Map;
import java.util.Set;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Applies a {@link ClientTls} to the connections to brokers; Kafka's own factory knows neither
 * another server name nor how to skip the verification. Kafka makes one for each client, by its
 * class.
 */
public final class KafkaTlsEngineFactory implements SslEngineFactory {

    /** The client's setting that holds the {@link ClientTls}. */
    static final String TLS_CONFIG = "tempo.tls.config";

    private ClientTls tls;
    private SSLContext context;

    @Override
    public void configure(Map<String, ?> settings) {
        tls = (ClientTls) settings.get(TLS_CONFIG);
        try {
            context = tls.context();
        } catch (SSLException e) {
            throw new KafkaException("cannot set up TLS", e);
        }
    }

    @Override
    public SSLEngine createClientSslEngine(
            String peerHost, int peerPort, String endpointIdentification) {
        String host = tls.serverName().isEmpty() ? peerHost : tls.serverName();
        SSLEngine engine = context.createSSLEngine(host, peerPort);
        engine.setUseClientMode(true);
        engine.setSSLParameters(tls.parameters());
        return engine;
    }

    @Override
    public SSLEngine createServerSslEngine(String peerHost, int peerPort) {
        throw new UnsupportedOperationException("this factory is for clients");
    }

    @Override
    public boolean shouldBeRebuilt(Map<String, Object> nextSettings) {
        return false;
    }

    @Override
    public Set<String> reconfigurableConfigs() {
        return Set.of();
    }

    @Override
    public KeyStore keystore() {
        return null;
    }

    @Override
    public KeyStore truststore() {
        return null;
    }

    @Override
    public void close() {}
}
