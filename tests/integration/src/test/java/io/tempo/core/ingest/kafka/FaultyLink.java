package io.tempo.core.ingest.kafka;

import com.google.common.net.HostAndPort;
import com.google.common.util.concurrent.RateLimiter;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Relays TCP connections on the loopback interface, slowly or not at all. Thread-safe. */
final class FaultyLink implements AutoCloseable {

    private final ServerSocket listener;
    private final HostAndPort server;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
    private volatile double bytesPerSecond = Double.POSITIVE_INFINITY;

    FaultyLink(String from, String to) throws IOException {
        listener =
                new ServerSocket(
                        HostAndPort.fromString(from).getPort(),
                        50,
                        InetAddress.getLoopbackAddress());
        server = HostAndPort.fromString(to);
        Thread.startVirtualThread(this::accept);
    }

    /** Limits each connection that is opened from now on. */
    void limit(int rate) {
        bytesPerSecond = rate;
    }

    /** Silently drops all data of the open connections, as a NAT that has lost its state. */
    void forgetConnections() {
        forgotten.addAll(sockets);
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                sockets.add(client);
                Socket upstream = new Socket(server.getHost(), server.getPort());
                sockets.add(upstream);
                Thread.startVirtualThread(() -> copy(client, upstream));
                Thread.startVirtualThread(() -> copy(upstream, client));
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private void copy(Socket from, Socket to) {
        RateLimiter rate = RateLimiter.create(bytesPerSecond);
        byte[] buffer = new byte[4096];
        try (from;
                to) {
            for (int length; (length = from.getInputStream().read(buffer)) > 0; ) {
                if (!forgotten.contains(from)) {
                    rate.acquire(length);
                    to.getOutputStream().write(buffer, 0, length);
                }
            }
        } catch (IOException closed) {
            // The other direction has ended the connection.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
