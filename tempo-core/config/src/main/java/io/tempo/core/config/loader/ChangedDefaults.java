package io.tempo.core.config.loader;

import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;

import java.util.ArrayList;
import java.util.List;

/** Finds the keys that a file leaves out, and whose default has changed since Tempo 2.0. */
final class ChangedDefaults {

    private static final String RECEIVERS = "distributor.receivers";

    private ChangedDefaults() {}

    /**
     * One line for each such key.
     *
     * @param isOld whether the file is certainly one of Tempo 2; otherwise only the receivers that
     *     it names are checked
     */
    static List<String> in(YamlTree file, boolean isOld) {
        List<String> warnings = receivers(file, isOld);
        if (isOld) {
            warnings.addAll(others(file));
        }
        return warnings;
    }

    /** One line for each receiver whose address depends on Tempo's version, as a new list. */
    static List<String> receivers(YamlTree file, boolean isOld) {
        List<String> warnings = new ArrayList<>();
        if (file.get(RECEIVERS) instanceof YamlTree receivers && !receivers.entries.isEmpty()) {
            var distributor = (SchemaNode.Block) Schema.ROOT.child("distributor");
            endpoints(
                    receivers,
                    (SchemaNode.Block) distributor.child("receivers"),
                    RECEIVERS,
                    warnings);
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

    /** One line for each other key of a file of Tempo 2. */
    static List<String> others(YamlTree file) {
        List<String> warnings = new ArrayList<>();
        if (file.get("server.http_listen_port") == null) {
            warnings.add("server.http_listen_port is 3200 by default; up to Tempo 2.7 it was 80");
        }
        if (file.get("distributor.max_attribute_bytes") == null) {
            warnings.add(
                    "distributor.max_attribute_bytes cuts attributes at 2048 bytes by default; up"
                            + " to Tempo 2.6 they were kept whole, as with the value 0");
        }
        return warnings;
    }

    private static void endpoints(
            Object value, SchemaNode.Block schema, String path, List<String> warnings) {
        YamlTree block = value instanceof YamlTree tree ? tree : new YamlTree();
        if (schema.child("endpoint") instanceof SchemaNode.Leaf endpoint) {
            // A reference to the environment may stand for the whole block.
            if (YamlTree.text(value).isEmpty() && YamlTree.text(block.get("endpoint")).isEmpty()) {
                String usual = String.valueOf(endpoint.defaultValue());
                warnings.add(
                        "%s has no endpoint, so it listens on %s, where no other container or machine reaches it. Up to Tempo 2.6 it listened on all interfaces, as with endpoint: %s"
                                .formatted(path, usual, usual.replace("localhost", "0.0.0.0")));
            }
            return;
        }
        block.entries.forEach(
                (key, inner) -> {
                    if (schema.child(key) instanceof SchemaNode.Block child) {
                        endpoints(inner, child, path + "." + key, warnings);
                    }
                });
    }
}
