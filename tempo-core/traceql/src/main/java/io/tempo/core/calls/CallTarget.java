package io.tempo.core.calls;

import java.util.Locale;

/**
 * What a call goes to, as its caller names it: a value of TraceQL's {@code span:callTarget}.
 *
 * @param name of the {@linkplain io.tempo.core.names.Dependencies dependency}; "" if not known
 * @param rpcService the interface of a remote procedure call; "" for other calls
 */
public record CallTarget(Kind kind, String name, String rpcService) {

    /** Whether spans answer a call, and if not, what does. */
    public enum Kind {
        SERVICE,
        DATABASE,
        EXTERNAL;

        /** The value in queries and answers. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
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

    /** Such as {@code database:postgresql db-1/orders} or {@code service:stock:8080#shop.Stock}. */
    public String text() {
        return kind.word()
                + ':'
                + name.replace("#", "%23")
                + (rpcService.isEmpty() ? "" : '#' + rpcService);
    }
}
