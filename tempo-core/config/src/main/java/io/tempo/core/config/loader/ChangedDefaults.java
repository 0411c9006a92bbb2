package io.tempo.core.config.loader;

import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.model.GoDuration;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the keys that a file leaves out, and whose default has changed since Tempo 2.0. */
final class ChangedDefaults {

    private static final String RECEIVERS = "distributor.receivers";

    private ChangedDefaults() {}

    /**
     * Returns one line for each omitted key whose default has changed.
     *
     * @param isOld whether the file is certainly one of Tempo 2; otherwise only the receivers that
     *     it names are checked
     */
    static List<String> in(YamlTree file, boolean isOld) {
        List<String> warnings = receivers(file, isOld);
        if (isOld) {
            warnings.addAll(others(file));
            entriesRetention(file).ifPresent(warnings::add);
        }
        return warnings;
    }

    /**
     * Returns a new list with one line for each receiver whose default address depends on Tempo's
     * version.
     */
    static List<String> receivers(YamlTree file, boolean isOld) {
        List<String> warnings = new ArrayList<>();
        if (file.get(RECEIVERS) instanceof YamlTree receivers && !receivers.entries.isEmpty()) {
            endpoints(receivers, receiversSchema(), RECEIVERS, warnings);
        } else if (isOld) {
            warnings.add(
                    RECEIVERS
                            + " is not set, so only OTLP is received, and only on localhost. Tempo"
                            + " 2 also received Jaeger, up to 2.6 on all interfaces: name the"
                            + " receivers, each with an endpoint, such as receivers: {otlp:"
                            + " {protocols: {grpc: {endpoint: '0.0.0.0:4317'}, http: {endpoint:"
                            + " '0.0.0.0:4318'}}}}");
        }
        return warnings;
    }

    /** Whether any receiver has an endpoint. */
    static boolean statesAnEndpoint(YamlTree file) {
        return endpoints(file.get(RECEIVERS), receiversSchema(), RECEIVERS, new ArrayList<>()) > 0;
    }

    private static SchemaNode.Block receiversSchema() {
        var distributor = (SchemaNode.Block) Schema.ROOT.child("distributor");
        return (SchemaNode.Block) distributor.child("receivers");
    }

    /**
     * Returns one line for each changed default of a Tempo 2 file that does not concern a receiver.
     */
    static List<String> others(YamlTree file) {
        List<String> warnings = new ArrayList<>();
        if (file.get("server.http_listen_port") == null) {
            warnings.add("server.http_listen_port is 3200 by default; up to Tempo 2.7 it was 80");
        }
        return warnings;
    }

    /** The migrated file is no longer one of Tempo 2, so {@link InheritedLimits} cannot help. */
    private static Optional<String> entriesRetention(YamlTree file) {
        String defaults = YamlTree.text(file.get("overrides.defaults.compaction.block_retention"));
        String stated = YamlTree.text(file.get("backend_worker.compaction.block_retention"));
        String compactor = stated.isEmpty() ? "336h" : stated;
        if (YamlTree.text(file.get("overrides.per_tenant_override_config")).isEmpty()
                || defaults.isEmpty()
                || areEqual(defaults, "0s")
                || areEqual(defaults, compactor)) {
            return Optional.empty();
        }
        return Optional.of(
                "a tenant's entry without compaction.block_retention now inherits %s from overrides.defaults; in Tempo 2 it had the compactor's %s. Set that key in each entry of the runtime file before you use the result"
                        .formatted(defaults, compactor));
    }

    private static boolean areEqual(String duration, String other) {
        try {
            return GoDuration.parseWithDays(duration).equals(GoDuration.parseWithDays(other));
        } catch (IllegalArgumentException e) {
            return duration.equals(other); // such as a reference to the environment
        }
    }

    /** Warns of each receiver without an endpoint, and counts those with one. */
    private static int endpoints(
            Object value, SchemaNode.Block schema, String path, List<String> warnings) {
        YamlTree block = value instanceof YamlTree tree ? tree : new YamlTree();
        if (schema.child("endpoint") instanceof SchemaNode.Leaf endpoint) {
            // A reference to the environment may stand for the whole block.
            if (YamlTree.text(value).isEmpty() && YamlTree.text(block.get("endpoint")).isEmpty()) {
                String usual = String.valueOf(endpoint.defaultValue());
                warnings.add(
                        "%s has no endpoint, so it listens on %s, where no other container or machine reaches it. Up to Tempo 2.6 it listened on all interfaces, as with endpoint: %s"
                                .formatted(path, usual, usual.replace("localhost", "0.0.0.0")));
                return 0;
            }
            return 1;
        }
        int stated = 0;
        for (var entry : block.entries.entrySet()) {
            if (schema.child(entry.getKey()) instanceof SchemaNode.Block child) {
                stated += endpoints(entry.getValue(), child, path + "." + entry.getKey(), warnings);
            }
        }
        return stated;
    }
}
