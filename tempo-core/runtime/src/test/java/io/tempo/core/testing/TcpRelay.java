package io.tempo.core.testing;

import com.google.common.util.concurrent.RateLimiter;
import com.google.common.util.concurrent.Uninterruptibles;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** Relays connections to a port on loopback, and can make them slow or silent. Thread-safe. */
public final class TcpRelay implements AutoCloseable {

    private final ServerSocket listener;
    private final Thread acceptor;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();
    private final AtomicLong droppedBytes = new AtomicLong();
    private volatile boolean isCut;
    private volatile double bytesPerSecond = Double.POSITIVE_INFINITY;

    /** Listens on any free port. */
    public TcpRelay(int targetPort) throws IOException {
        this(0, targetPort);
    }

    public TcpRelay(int port, int targetPort) throws IOException {
        listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        acceptor = Thread.startVirtualThread(() -> accept(targetPort));
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** The number of connections that were accepted so far. */
    public int connections() {
        return sockets.size() / 2;
    }

    public long droppedBytes() {
        return droppedBytes.get();
    }

    /** Limits each direction of the connections that are opened from now on. */
    public void limit(int bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Drops all that the open connections send, as a firewall does that has lost its state. */
    public void forgetConnections() {
        silent.addAll(sockets);
    }

    /** Drops all that any connection sends, also new ones. */
    public void cut() {
        isCut = true;
    }

    private void accept(int targetPort) {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), targetPort);
                sockets.addAll(List.of(client, server));
                Thread.startVirtualThread(() -> copy(client, server));
                Thread.startVirtualThread(() -> copy(server, client));
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private void copy(Socket from, Socket to) {
        RateLimiter rate = RateLimiter.create(bytesPerSecond);
        byte[] buffer = new byte[8192];
        try {
            for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
                if (passes(from)) {
                    rate.acquire(count);
                    to.getOutputStream().write(buffer, 0, count);
                } else {
                    droppedBytes.addAndGet(count);
                }
            }
            if (passes(from)) {
                to.shutdownOutput();
            }
        } catch (IOException closed) {
            // One end has gone.
        }
    }

    private boolean passes(Socket from) {
        return !isCut && !silent.contains(from);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        // The port stays bound until the thread has left accept().
        Uninterruptibles.joinUninterruptibly(acceptor);
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
