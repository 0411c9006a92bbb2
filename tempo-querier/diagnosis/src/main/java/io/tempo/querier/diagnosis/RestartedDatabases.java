package io.tempo.querier.diagnosis;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Recognizes a database that gets a new name whenever its application starts, as Spring Boot's
 * embedded H2 does. Its names differ only in a UUID, and a service calls them one after the other.
 * Databases of tenants have such names too, but their calls overlap in time. Not thread-safe.
 */
public final class RestartedDatabases {

    /** Matches a UUID, in Java and in TraceQL. */
    public static final String UUID = "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}";

    private static final Pattern UUIDS = Pattern.compile(UUID);
    private static final int UUID_LENGTH = 36;

    private record Family(String caller, String masked) {}

    private record Use(long first, long last) {
        Use plus(Use other) {
            return new Use(Math.min(first, other.first), Math.max(last, other.last));
        }
    }

    private final Map<Family, Map<String, Use>> uses = new HashMap<>();
    private final Map<Family, Boolean> verdicts = new HashMap<>();
    private final Map<String, String> masks = new HashMap<>();

    /**
     * Returns the name of a dependency with {@code <id>} in place of a UUID in the name of its
     * database. A UUID in a host name is kept, since it names another server.
     */
    public String masked(String name) {
        if (name.length() <= UUID_LENGTH || name.indexOf(' ') < 0) {
            return name;
        }
        int database = Math.max(name.indexOf(' '), name.indexOf('/'));
        return masks.computeIfAbsent(
                name,
                _ ->
                        name.substring(0, database)
                                + UUIDS.matcher(name.substring(database)).replaceAll("<id>"));
    }

    /** Records calls to a dependency between two times, which may have any unit. */
    public void add(String caller, String name, long first, long last) {
        String masked = masked(name);
        if (!masked.equals(name)) {
            uses.computeIfAbsent(new Family(caller, masked), _ -> new HashMap<>())
                    .merge(name, new Use(first, last), Use::plus);
        }
    }

    /**
     * Returns the masked name if the caller's database had several names in turn; otherwise the
     * name itself. All calls must have been added before.
     */
    public String merged(String caller, String name) {
        if (uses.isEmpty()) {
            return name;
        }
        String masked = masked(name);
        return verdicts.computeIfAbsent(new Family(caller, masked), this::areInTurn)
                ? masked
                : name;
    }

    private boolean areInTurn(Family family) {
        List<Use> sorted =
                uses.getOrDefault(family, Map.of()).values().stream()
                        .sorted(Comparator.comparingLong(Use::first))
                        .toList();
        for (int i = 1; i < sorted.size(); i++) {
            // The times may be steps, and a restart can fall within one.
            Use previous = sorted.get(i - 1);
            if (previous.last > sorted.get(i).first || previous.first == sorted.get(i).first) {
                return false;
            }
        }
        return sorted.size() > 1;
    }
}
