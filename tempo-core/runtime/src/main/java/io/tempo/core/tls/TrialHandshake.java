package io.tempo.core.tls;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;

import java.nio.ByteBuffer;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Checks that a key is usable by starting a TLS handshake in memory. Java loads keys with which its
 * TLS cannot sign, such as RSA with 512 bits, and would notice only when a peer connects.
 */
final class TrialHandshake {

    private TrialHandshake() {}

    /** Lets a server with this key answer a client that offers all of Java's algorithms. */
    static void run(PrivateKey key, X509Certificate certificate) throws SSLException {
        SSLEngine server = engine(SslContextBuilder.forServer(key, certificate));
        // The client verifies nothing, and this trust manager spares loading the authorities.
        SSLEngine client =
                engine(
                        SslContextBuilder.forClient()
                                .trustManager(InsecureTrustManagerFactory.INSTANCE));
        ByteBuffer nothing = ByteBuffer.allocate(0);
        ByteBuffer packet = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
        client.wrap(nothing, packet);
        server.unwrap(packet.flip(), ByteBuffer.allocate(packet.capacity()));
        for (Runnable task = server.getDelegatedTask();
                task != null;
                task = server.getDelegatedTask()) {
            task.run();
        }
        // wrap() rethrows the failure of a delegated task.
        server.wrap(nothing, packet.clear());
    }

    private static SSLEngine engine(SslContextBuilder context) throws SSLException {
        return context.sslProvider(SslProvider.JDK)
                .build()
                .newEngine(UnpooledByteBufAllocator.DEFAULT);
    }
}
