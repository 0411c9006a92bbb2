package io.tempo.querier.diagnosis.map;

import io.tempo.core.calls.CallTarget;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Uses the calls that have both a client and a server span to learn which services are behind an
 * address or an RPC interface, and which databases each service uses.
 */
final class Callees {
    private static final Pattern LOOPBACK = Pattern.compile("localhost\\b|127\\.|\\[?::1\\b");

    private static final Pattern WITHOUT_SQL =
            Pattern.compile("redis|valkey|memcached|mongodb|elasticsearch");

    private final Map<String, Set<CallTarget>> databases = new HashMap<>();
    private final Map<Key, Set<String>> services = new HashMap<>();

    /** Describes a kind of call. A field that is "" matches any value. */
    private record Key(String caller, String address, String rpcService) {}

    /**
     * Returns the target of a group's calls. A database call that names no database gets the
     * caller's database, if the caller uses only one.
     */
    CallTarget targetOf(CallGroup group) {
        Set<CallTarget> known = databases.getOrDefault(group.caller(), Set.of());
        return group.lacksDatabase() && known.size() == 1
                ? known.iterator().next()
                : group.target();
    }

    void learn(List<CallGroup> groups) {
        for (CallGroup group : groups) {
            if (group.target().kind() == CallTarget.Kind.DATABASE
                    && !group.lacksDatabase()
                    && !WITHOUT_SQL.matcher(group.target().name()).lookingAt()) {
                databases.computeIfAbsent(group.caller(), _ -> new HashSet<>()).add(group.target());
            }
            if (group.isAnswered()) {
                for (Key key : keys(group)) {
                    services.computeIfAbsent(key, _ -> new HashSet<>()).add(group.callee());
                }
            }
        }
    }

    /**
     * Returns the services that are known to answer such calls: several behind a gateway, and none
     * for an external server.
     */
    Set<String> of(CallGroup group) {
        return keys(group).stream()
                .map(services::get)
                .filter(Objects::nonNull)
                .min(Comparator.comparingInt(Set::size))
                .orElse(Set.of());
    }

    /**
     * Returns the keys under which a group's callee is learned and looked up, the most specific
     * first.
     */
    private static List<Key> keys(CallGroup group) {
        String address = group.target().name();
        String rpcService = group.target().rpcService();
        List<Key> keys = new ArrayList<>();
        if (!address.isEmpty() && !group.lacksName()) {
            keys.add(new Key(group.caller(), address, rpcService));
            // "localhost" means a different machine for each caller, so such an address is not
            // shared between callers.
            boolean isLocal = LOOPBACK.matcher(address).lookingAt();
            keys.add(new Key(isLocal ? group.caller() : "", address, ""));
        }
        if (!rpcService.isEmpty()) {
            keys.add(new Key(group.caller(), "", rpcService));
            keys.add(new Key("", "", rpcService));
        }
        return keys;
    }
}
