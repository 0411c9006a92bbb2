package io.tempo.querier.api.text;

import io.tempo.core.config.schema.SpellingSuggestions;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Scope;

import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The attribute names that occur in a time range. It finds the names that a user may have meant by
 * an incomplete or misspelled key.
 */
public final class KnownAttributes {

    /** No attributes. */
    public static final KnownAttributes NONE = new KnownAttributes(Map.of());

    private static final int MAX_SIMILAR = 3;
    private static final int MAX_SPELLED_LENGTH = 100;
    private static final Pattern BETWEEN_PARTS = Pattern.compile("[._-]+|(?<=[a-z])(?=[A-Z])");

    /** Keys that OpenTelemetry's semantic conventions have renamed to quite different ones. */
    private static final List<List<String>> SYNONYMS =
            List.of(
                    List.of("http.url", "url.full"),
                    List.of("http.target", "url.path"),
                    List.of("http.user_agent", "user_agent.original"),
                    List.of("http.client_ip", "client.address"),
                    List.of("db.statement", "db.query.text"),
                    List.of("db.name", "db.namespace"),
                    List.of("db.sql.table", "db.collection.name"),
                    List.of("net.peer.name", "net.host.name", "server.address"),
                    List.of("net.peer.port", "net.host.port", "server.port"),
                    List.of("peer.service", "service.peer.name", "server.service.name"),
                    List.of("messaging.system", "messaging.system.name"),
                    List.of("enduser.id", "user.id"));

    private final Map<String, Set<Scope>> scopesByKey = new TreeMap<>();

    /** Creates the set from the keys of each scope. */
    public KnownAttributes(Map<Scope, ? extends Collection<String>> keys) {
        keys.forEach((scope, names) -> {
            for (String name : names) {
                scopesByKey.computeIfAbsent(name, _ -> new TreeSet<>()).add(scope);
            }
        });
    }

    boolean isEmpty() {
        return scopesByKey.isEmpty();
    }

    /** Whether some span has the attribute in the scope that the query names. */
    boolean has(Attribute attribute) {
        Set<Scope> scopes = scopesByKey.getOrDefault(attribute.name(), Set.of());
        return attribute.scope() == Scope.UNSCOPED
                ? scopes.contains(Scope.SPAN) || scopes.contains(Scope.RESOURCE)
                : scopes.contains(attribute.scope());
    }

    /** A known key with its scope, in TraceQL. */
    Optional<String> field(String key) {
        Set<Scope> scopes = scopesByKey.getOrDefault(key, Set.of());
        return scopes.contains(Scope.SPAN) && scopes.contains(Scope.RESOURCE)
                ? Optional.of(field(Scope.UNSCOPED, key))
                : scopes.stream().findFirst().map(scope -> field(scope, key));
    }

    static String field(Scope scope, String key) {
        return new Attribute(scope, key, Position.NONE).text();
    }

    /**
     * The fields that a key may stand for, the most likely first: the same key in another scope, a
     * synonym, one that has its parts or some of them, or one that is spelled nearly the same.
     */
    List<String> similarTo(String key) {
        Set<String> keys = new LinkedHashSet<>(List.of(key));
        SYNONYMS.stream().filter(same -> same.contains(key)).forEach(keys::addAll);
        List<String> parts = parts(key);
        scopesByKey.keySet().stream()
                .filter(known -> sharesParts(parts, parts(known)))
                .sorted(Comparator.comparingInt(known -> Math.abs(known.length() - key.length())))
                .forEach(keys::add);
        if (key.length() <= MAX_SPELLED_LENGTH) {
            SpellingSuggestions.nearest(key, scopesByKey.keySet()).ifPresent(keys::add);
        }
        return keys.stream().flatMap(known -> field(known).stream()).limit(MAX_SIMILAR).toList();
    }

    private static boolean sharesParts(List<String> typed, List<String> known) {
        return (!typed.isEmpty() && known.containsAll(typed))
                || (known.size() > 1 && typed.containsAll(known));
    }

    private static List<String> parts(String key) {
        return BETWEEN_PARTS
                .splitAsStream(key)
                .filter(part -> !part.isEmpty())
                .map(part -> part.toLowerCase(Locale.ROOT))
                .toList();
    }
}
