package io.tempo.core.names;

/**
 * A host and its port.
 *
 * @param host without the brackets of IPv6, and without a dot at its end
 * @param port "" if it is not known
 */
public record NetworkAddress(String host, String port) {

    /** Reads {@code host}, {@code host:port} or {@code [IPv6]:port}. */
    public static NetworkAddress parse(String text) {
        int colon = text.lastIndexOf(':');
        boolean hasPort =
                colon > 0
                        && (text.indexOf(':') == colon || text.charAt(colon - 1) == ']')
                        && isPort(text.substring(colon + 1));
        String host = hasPort ? text.substring(0, colon) : text;
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.length() > 1 && host.endsWith(".")) {
            host = host.substring(0, host.length() - 1);
        }
        return new NetworkAddress(host, hasPort ? text.substring(colon + 1) : "");
    }

    /** Whether a text is a real port number. Some clients report -1 or 0 for the default port. */
    static boolean isPort(String text) {
        return !text.isEmpty() && !text.equals("0") && text.chars().allMatch(Character::isDigit);
    }

    /** This address if it has a port, and otherwise its host with the port {@code other}. */
    NetworkAddress orPort(String other) {
        return port.isEmpty() ? new NetworkAddress(host, other) : this;
    }

    /** The form that {@link #parse} reads. */
    String text() {
        if (port.isEmpty()) {
            return host;
        }
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
