package io.tempo.core.cause;

import java.util.regex.Pattern;

/**
 * Tells the hosts of calls apart by their names, but not by IP addresses: with service discovery,
 * one service has many.
 */
public final class Peers {

    private static final String ADDRESS =
            "\\d+\\.\\d+\\.\\d+\\.\\d+|\\[?[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*\\]?";

    /** Loopback addresses stay, because they are the same in every request. */
    private static final Pattern REMOTE_ADDRESS =
            Pattern.compile("^(?!127\\.|\\[?::1\\b)(?:" + ADDRESS + ")(?=(:\\d+)?$)");

    private Peers() {}

    /** A host with or without a port, with {@code <ip>} in place of an address. */
    public static String masked(String peer) {
        return REMOTE_ADDRESS.matcher(peer).replaceFirst("<ip>");
    }

    /** The TraceQL condition for all hosts that are masked as this one is. */
    static String condition(SpanTexts.Value host) {
        return REMOTE_ADDRESS.matcher(host.text()).find()
                ? host.field() + " =~ `(" + ADDRESS + ")(:\\d+)?`"
                : host.condition();
    }
}
