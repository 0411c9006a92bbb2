package io.tempo.core.client;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Handles host names with an underscore. Container networks allow them, but {@link
 * java.net.URI#getHost} and the clients that are built on it do not.
 */
public final class UnderscoreHostNames {

    private static final Pattern ADDRESS =
            Pattern.compile("(?:https?://)?([\\w.-]+)(?::\\d+)?(?:/.*)?");

    private UnderscoreHostNames() {}

    /**
     * The reason to refuse an address, with the remedy; empty if its host has no underscore.
     *
     * @param address a URL, or a host with or without a port
     */
    public static Optional<String> problem(String address) {
        Matcher parts = ADDRESS.matcher(address);
        if (!parts.matches() || !parts.group(1).contains("_")) {
            return Optional.empty();
        }
        return Optional.of(
                "the host name "
                        + parts.group(1)
                        + " has an underscore, which is not supported here. Use an IP address, or"
                        + " a name without one, such as a network alias");
    }
}
