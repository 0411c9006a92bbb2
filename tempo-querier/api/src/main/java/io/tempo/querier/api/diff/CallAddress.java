package io.tempo.querier.api.diff;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.names.NetworkAddress;
import io.tempo.core.otlp.KeyValues;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The target of a client or producer span, split into the parts by which {@link TraceDiff} pairs
 * spans. Each is "" if the span does not name it.
 *
 * @param host the same for all IP addresses, since a service may have many
 * @param port of a database with its host, which may be any of its replicas or shards
 * @param path the path of a URL, or the destination of a message
 */
record CallAddress(String host, String port, String path) {

    private static final CallAddress NONE = new CallAddress("", "", "");
    private static final Pattern IP_ADDRESS = Pattern.compile("^[\\d.]+$|:");

    /**
     * Matches a path segment with a digit, unless it is a version. The web UI has the same rule.
     */
    private static final Pattern ID =
            Pattern.compile("(?<![^/])(?!v\\d++(?![^/]))[^/\\d]*+\\d[^/]*+");

    /** The path with a star for each ID. */
    String route() {
        return ID.matcher(path).replaceAll("*");
    }

    static CallAddress of(Span span) {
        if (span.getKind() != Span.SpanKind.SPAN_KIND_CLIENT
                && span.getKind() != Span.SpanKind.SPAN_KIND_PRODUCER) {
            return NONE;
        }
        Matcher url =
                SemanticConventions.URL_PARTS.matcher(first(span, "", "url.full", "http.url"));
        boolean hasUrl = url.lookingAt();
        NetworkAddress usual = NetworkAddress.parse(hasUrl ? url.group(1) : "");
        String path =
                hasUrl ? url.group(2) : first(span, "", "url.path", "messaging.destination.name");
        String host = first(span, usual.host(), "server.address", "net.peer.name");
        String port = first(span, usual.port(), "server.port", "net.peer.port");
        return first(span, "", "db.system.name", "db.system").isEmpty()
                ? new CallAddress(IP_ADDRESS.matcher(host).find() ? "ip" : host, port, path)
                : new CallAddress("", host + ":" + port, "");
    }

    private static String first(Span span, String otherwise, String... keys) {
        return Stream.of(keys)
                .map(key -> KeyValues.text(span.getAttributesList(), key))
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse(otherwise);
    }
}
