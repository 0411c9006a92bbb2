package io.tempo.core.names;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;

import java.util.List;

/** Compares the paths of HTTP requests, to tell whether one was passed on as the other. */
public final class HttpPaths {

    private static final Splitter SEGMENTS = Splitter.on('/').omitEmptyStrings();
    private static final CharMatcher PARAMETER = CharMatcher.anyOf("{<:*[");

    private HttpPaths() {}

    /**
     * The route in an operation's name, such as {@code /cart} in {@code GET /cart}, or the name of
     * an RPC, which is its path; "" if it has none.
     */
    public static String in(String operation) {
        String last = operation.substring(operation.lastIndexOf(' ') + 1);
        return last.contains("/") ? last : "";
    }

    /**
     * Whether a request for one path can have been passed on as one for another. A proxy may strip,
     * add or replace a prefix, so the paths must end alike. If both have a prefix of their own, the
     * common end must be more than a parameter: {@code /orders/17} is not {@code /stock/17}.
     *
     * @param served the callee's path, or its route if the path is not known
     * @param route the callee's route, which tells its parameters, or else its path
     */
    public static boolean isForwarded(String asked, String served, String route) {
        if (asked.equals(served)) {
            return true;
        }
        List<String> from = segments(asked);
        List<String> to = segments(served);
        if (to.isEmpty()) {
            return asked.endsWith("/");
        }
        List<String> fixed = segments(route);
        int common = 0;
        boolean hasFixedPart = false;
        for (; common < Math.min(from.size(), to.size()); common++) {
            String segment = to.get(to.size() - 1 - common);
            if (PARAMETER.matches(segment.charAt(0)) || segment.contains(IdMasker.MASK)) {
                continue;
            }
            if (!segment.equals(from.get(from.size() - 1 - common))) {
                break;
            }
            hasFixedPart |=
                    fixed.contains(segment) && MessageNormalizer.ofWords(segment).equals(segment);
        }
        return hasFixedPart || common == to.size();
    }

    /**
     * A weaker test than {@link #isForwarded}, for a known proxy. The paths have the same last
     * segment, or the whole path was the stripped prefix, or the callee's route fits the path that
     * was asked for, as it does behind a rewrite to {@code /index.php}.
     */
    public static boolean mayBeRewritten(String asked, String served, String route) {
        List<String> from = segments(asked);
        List<String> to = segments(served);
        if (from.isEmpty() || to.isEmpty()) {
            return from.size() == 1;
        }
        return from.getLast().equals(to.getLast()) || isForwarded(asked, route, route);
    }

    /**
     * Whether a proxy's span of this name can pass a request on to an operation, if their paths are
     * not known. A name such as {@code GET /orders/*} covers only the routes below it, and that of
     * an RPC none.
     */
    public static boolean mayCover(String proxySpan, String operation) {
        String location = in(proxySpan);
        if (!location.startsWith("/")) {
            return location.isEmpty() || location.endsWith("*");
        }
        String prefix = location.substring(0, location.lastIndexOf('/') + 1);
        return prefix.length() == 1 || in(operation).startsWith(prefix);
    }

    private static List<String> segments(String path) {
        return SEGMENTS.splitToList(path);
    }
}
