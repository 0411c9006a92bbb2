package io.tempo.core.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Ports for processes that keep theirs over a restart. They are below those that systems hand out
 * by themselves (32768 and above on Linux, 49152 elsewhere): no connection that happens to be open
 * can have one while its process is away. Each JVM takes whole ranges of them, so that tests side
 * by side do not meet.
 */
public final class FixedPorts {

    private static final int FIRST = 12_000;
    private static final int RANGES = 200;
    private static final int RANGE = 100;

    /** Bound for as long as this JVM lives: the first port of each range that it gives from. */
    private static final List<ServerSocket> CLAIMS = new ArrayList<>();

    private static int next;
    private static int end;

    private FixedPorts() {}

    /** A port that nobody listens on, and that is given to nobody else. */
    public static synchronized int next() {
        while (true) {
            if (next == end) {
                claimRange();
            }
            int port = next++;
            if (isFree(port)) {
                return port;
            }
        }
    }

    private static void claimRange() {
        int start = new Random().nextInt(RANGES);
        for (int i = 0; i < RANGES; i++) {
            int first = FIRST + (start + i) % RANGES * RANGE;
            try {
                CLAIMS.add(new ServerSocket(first, 1, InetAddress.getLoopbackAddress()));
                next = first + 1;
                end = first + RANGE;
                return;
            } catch (IOException taken) {
                // by another JVM
            }
        }
        throw new IllegalStateException("all ports from " + FIRST + " on are taken");
    }

    private static boolean isFree(int port) {
        // On all addresses and on the loopback one: where one is taken, the other may still bind.
        try (ServerSocket everywhere = new ServerSocket();
                ServerSocket here = new ServerSocket()) {
            everywhere.bind(new InetSocketAddress(port));
            everywhere.close();
            here.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException taken) {
            return false;
        }
    }
}
