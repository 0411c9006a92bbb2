package io.tempo.core.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** Relays connections to a port on loopback, and can make them go silent. Thread-safe. */
public final class TcpRelay implements AutoCloseable {

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();
    private final AtomicLong droppedBytes = new AtomicLong();
    private volatile boolean isCut;

    public TcpRelay(int targetPort) throws IOException {
        Thread.startVirtualThread(() -> accept(targetPort));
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
        byte[] buffer = new byte[8192];
        try {
            for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
                if (passes(from)) {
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
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
