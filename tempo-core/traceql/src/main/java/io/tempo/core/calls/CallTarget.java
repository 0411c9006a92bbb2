package io.tempo.core.calls;

import io.tempo.core.names.MessageNormalizer;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The target of a call as its caller names it, which is the value of TraceQL's {@code
 * span:callTarget}.
 *
 * @param name the name of the {@linkplain io.tempo.core.names.DependencyNamer dependency}; "" if it
 *     is not known
 * @param rpcService the interface of a remote procedure call; "" for other calls
 */
public record CallTarget(Kind kind, String name, String rpcService) {

    /**
     * The kind of a call's target: a service that sends spans, a database, or another external
     * system.
     */
    public enum Kind {
        SERVICE,
        DATABASE,
        EXTERNAL;

        /** The kind as queries and API responses spell it, such as {@code database}. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The TraceQL condition for the calls to some dependencies that no span answers. A name may
     * have {@code <ip>} for any address.
     */
    public static String unanswered(List<String> names) {
        return "span:callTarget =~ "
                + MessageNormalizer.literal(
                        names.stream()
                                .map(name ->
                                        name.replace("#", "%23")
                                                .replaceAll("[\\\\.+*?()|\\[\\]{}^$]", "\\\\$0")
                                                .replace("<ip>", "[^ /]+"))
                                .collect(
                                        Collectors.joining(
                                                "|", "(database|external):(", ")(#.*)?")));
    }

    /** Reads what {@link #text} wrote. */
    public static CallTarget parse(String text) {
        int colon = text.indexOf(':');
        String[] names = text.substring(colon + 1).split("#", 2);
        return new CallTarget(
                Kind.valueOf(text.substring(0, colon).toUpperCase(Locale.ROOT)),
                names[0],
                names.length > 1 ? names[1] : "");
    }

    /**
     * The target as text, such as {@code database:postgresql db-1/orders} or {@code
     * service:stock:8080#shop.Stock}.
     */
    public String text() {
        return kind.word()
                + ':'
                + name.replace("#", "%23")
                + (rpcService.isEmpty() ? "" : '#' + rpcService);
    }
}
