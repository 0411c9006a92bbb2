package io.tempo.core.config.loader;

import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.YamlDocument;
import io.tempo.core.config.schema.YamlNode;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Turns a configuration file of Tempo 2.x into one of Tempo 3, and reports every change. */
public final class ConfigMigration {

    private static final String WORKER = "backend_worker.compaction.";
    private static final String SCHEDULER = "backend_scheduler.provider.compaction.compaction.";

    private static final Map<String, String> COMPACTOR_KEYS =
            Map.of(
                    "block_retention", WORKER,
                    "compacted_block_retention", WORKER,
                    "retention_concurrency", WORKER,
                    "compaction_window", SCHEDULER,
                    "max_block_bytes", SCHEDULER,
                    "max_compaction_objects", SCHEDULER);

    private static final Map<String, String> TARGETS =
            Map.of(
                    "scalable-single-binary", "all",
                    "ingester", "live-store",
                    "compactor", "backend-worker");

    private final YamlTree tree;
    private final List<String> notes = new ArrayList<>();

    /**
     * A migrated file.
     *
     * @param notes one line for each change, and for each step that is left to the operator
     */
    public record Result(String yaml, List<String> notes) {}

    private ConfigMigration(YamlTree tree) {
        this.tree = tree;
    }

    /**
     * Migrates a document. One of Tempo 3 keeps its keys and values.
     *
     * @param source its name in messages
     * @throws ConfigException if it is not a YAML mapping, or contradicts itself
     */
    public static Result migrate(String source, String yaml) {
        YamlNode.Mapping root = YamlDocument.parse(source, yaml);
        ConfigMigration migration = new ConfigMigration(YamlTree.of(root));
        migration.target();
        migration.flatLimits(root);
        migration.compactor();
        migration.removedValues();
        migration.removeUnknown(migration.tree, Schema.ROOT, "");
        if (!migration.notes.isEmpty()) {
            migration.localData();
            migration.runtimeFile();
        }
        return new Result(migration.tree.toString(), List.copyOf(migration.notes));
    }

    private void set(String path, String value, String reason) {
        tree.put(path, YamlTree.plain(value));
        notes.add("set %s to %s: %s".formatted(path, value, reason));
    }

    private void target() {
        String old = YamlTree.text(tree.get("target"));
        if (TARGETS.containsKey(old)) {
            String needs =
                    old.equals("scalable-single-binary")
                            ? "for several instances, set peers.enabled"
                            : "separate components need ingest.kafka and a backend-scheduler";
            set("target", TARGETS.get(old), "there is no " + old + "; " + needs);
        }
    }

    private void flatLimits(YamlNode.Mapping root) {
        if (!(root.get("overrides") instanceof YamlNode.Mapping overrides)
                || !LegacyLimits.isFlat(overrides)) {
            return;
        }
        if (overrides.get("defaults") != null) {
            throw ConfigException.of(
                    overrides.position(), "overrides", "has limits both in defaults and beside it");
        }
        var frame = (SchemaNode.Block) Schema.ROOT.children().get("overrides");
        List<YamlNode.Entry> flat =
                overrides.entries().stream()
                        .filter(entry -> !frame.children().containsKey(entry.key()))
                        .toList();
        flat.forEach(entry -> tree.remove("overrides." + entry.key()));
        YamlNode.Mapping limits = new YamlNode.Mapping(overrides.position(), flat);
        tree.put("overrides.defaults", YamlTree.of(LegacyLimits.toScoped(limits)));
        notes.add("moved the flat limits of overrides to overrides.defaults");
    }

    private void compactor() {
        // Dropping these silently would change how long data is kept.
        for (String path : List.of("compactor", "compactor.compaction")) {
            if (tree.get(path) instanceof YamlNode.Scalar scalar && !scalar.isNull()) {
                throw ConfigException.of(
                        scalar.position(), path, "expected keys and values; write them out");
            }
        }
        for (String key : new TreeSet<>(COMPACTOR_KEYS.keySet())) {
            move("compactor.compaction." + key, COMPACTOR_KEYS.get(key) + key);
        }
        if (move("compactor.disabled", "overrides.defaults.compaction.compaction_disabled")) {
            notes.add("Tempo 3 needs compaction_disabled in each entry of the runtime file too");
        }
    }

    private boolean move(String from, String to) {
        if (!(tree.get(from) instanceof YamlNode.Scalar value) || value.isNull()) {
            return false;
        }
        String present = YamlTree.text(tree.get(to));
        if (!present.isEmpty() && !present.equals(value.text())) {
            throw ConfigException.of(
                    value.position(),
                    from,
                    "differs from " + to + ", which is " + present + "; remove one of them");
        }
        tree.put(to, tree.remove(from));
        notes.add("moved " + from + " to " + to);
        return true;
    }

    private void removedValues() {
        String processors = "overrides.defaults.metrics_generator.processors";
        if (tree.get(processors) instanceof List<?> names
                && names.removeIf(name -> YamlTree.text(name).equals("local-blocks"))) {
            notes.add("removed local-blocks from " + processors + ": metrics queries need none");
        }
        String version = "storage.trace.block.version";
        String old = YamlTree.text(tree.get(version));
        if (old.matches("v2|vParquet[23]?")) {
            String stored = old.equals("vParquet3") ? "are still read" : "cannot be read";
            set(version, "vParquet4", "blocks of " + old + " are not written, and " + stored);
        }
    }

    private void removeUnknown(Object value, SchemaNode.Block schema, String path) {
        if (value instanceof List<?> items) {
            items.forEach(item -> removeUnknown(item, schema, path));
        } else if (value instanceof YamlTree block) {
            for (String key : List.copyOf(block.entries.keySet())) {
                switch (schema.children().get(key)) {
                    case null -> removed(path + key, block.entries.remove(key));
                    case SchemaNode.Block inner ->
                            removeUnknown(block.entries.get(key), inner, path + key + ".");
                    case SchemaNode.Leaf _ -> {}
                }
            }
        }
    }

    private void removed(String path, Object value) {
        List<String> keys = new ArrayList<>();
        leaves(value, "", keys);
        notes.add(
                "removed %s%s: Tempo 3 has no such key"
                        .formatted(
                                path, keys.isEmpty() ? "" : " (" + String.join(", ", keys) + ")"));
    }

    private static void leaves(Object value, String path, List<String> into) {
        if (value instanceof YamlTree block) {
            block.entries.forEach(
                    (key, inner) -> leaves(inner, path.isEmpty() ? key : path + "." + key, into));
        } else if (!path.isEmpty()) {
            into.add(path);
        }
    }

    /** The old log is on a volume that is known to be writable and to persist. */
    private void localData() {
        if (tree.get("storage.trace.wal.path") instanceof YamlNode.Scalar old
                && !YamlTree.text(old).isEmpty()
                && tree.get("live_store.wal.path") == null) {
            String path = old.text().replaceFirst("/*$", "/live-store");
            tree.put("live_store.wal.path", new YamlNode.Scalar(old.position(), path, old.plain()));
            notes.add(
                    "set live_store.wal.path to %s. The log of Tempo 2 is not read: call its /shutdown first, so that all spans are in blocks"
                            .formatted(path));
        }
    }

    private void runtimeFile() {
        String legacy = "overrides.enable_legacy_overrides";
        if (!YamlTree.text(tree.get("overrides.per_tenant_override_config")).isEmpty()
                && tree.get(legacy) == null) {
            set(legacy, "true", "the runtime file is not migrated, and may have flat limits");
        }
    }
}
