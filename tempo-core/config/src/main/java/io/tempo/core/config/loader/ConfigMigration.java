package io.tempo.core.config.loader;

import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Decoder;
import io.tempo.core.config.schema.ExpandedText;
import io.tempo.core.config.schema.RetiredKeys;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.YamlDocument;
import io.tempo.core.config.schema.YamlNode;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Turns a file of Tempo 2.x into one of Tempo 3. It reports every change, and refuses keys that it
 * does not know.
 */
public final class ConfigMigration {

    private static final String DEFAULTS = "overrides.defaults";

    /** The schema of a compactor block whose settings have all been moved elsewhere. */
    private static final SchemaNode.Block NO_KEYS =
            new SchemaNode.Block(
                    "", SchemaNode.Mark.HONOURED, SchemaNode.Shape.ONE, Map.of(), List.of());

    private final YamlTree tree;

    /** Keys that were removed only because their block has no effect. They may be typing errors. */
    private int ignoredKeys;

    /** Whether the file has anything that is known to be of Tempo 2. */
    private boolean isOld;

    private final List<String> notes = new ArrayList<>();
    private final List<ConfigProblem> problems = new ArrayList<>();

    /**
     * A migrated file.
     *
     * @param notes one line for each change
     * @param warnings one line for each setting that stays as it is and now means something else
     */
    public record Result(
            ConfigFileKind kind, String yaml, List<String> notes, List<String> warnings) {}

    private ConfigMigration(YamlTree tree) {
        this.tree = tree;
    }

    /**
     * Migrates a main configuration or a file of per-tenant limits. One of Tempo 3 keeps its keys
     * and values.
     *
     * @param source the file's name in messages
     * @throws ConfigException if it is another file, has unknown keys, or contradicts itself
     */
    public static Result migrate(String source, String yaml) {
        YamlNode.Mapping root = parse(source, yaml);
        ConfigFileKind kind = ConfigFileKind.of(root);
        ConfigMigration migration = new ConfigMigration(YamlTree.of(root));
        List<String> warnings = List.of();
        switch (kind) {
            case MAIN -> {
                migration.main(root);
                warnings = ChangedDefaults.in(migration.tree, !migration.notes.isEmpty());
            }
            case TENANT_LIMITS -> migration.tenants((YamlNode.Mapping) root.get("overrides"));
        }
        if (!migration.problems.isEmpty()) {
            throw new ConfigException(migration.problems);
        }
        return new Result(kind, migration.tree.toString(), List.copyOf(migration.notes), warnings);
    }

    /**
     * A file that was converted in memory.
     *
     * @param root the converted document, whose keys keep their positions in the file
     */
    record Converted(YamlNode.Mapping root, List<String> notes) {}

    /**
     * Converts a main configuration; empty if it has nothing of Tempo 2.
     *
     * @throws ConfigException as {@link #migrate}
     */
    static Optional<Converted> convert(YamlNode.Mapping root) {
        ConfigMigration migration = new ConfigMigration(YamlTree.of(root));
        migration.main(root);
        return migration.converted(root);
    }

    /** Converts the block {@code overrides} of a per-tenant overrides file in memory. */
    static Optional<Converted> convertTenants(YamlNode.Mapping root, YamlNode.Mapping tenants) {
        ConfigMigration migration = new ConfigMigration(YamlTree.of(root));
        migration.tenants(tenants);
        return migration.converted(root);
    }

    private Optional<Converted> converted(YamlNode.Mapping root) {
        if (!isOld) {
            return Optional.empty();
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return Optional.of(new Converted(tree.toNode(root.position()), List.copyOf(notes)));
    }

    /**
     * Parses the file. A reference in brackets, {@code [${NAME}]}, is valid only after it has been
     * expanded.
     */
    private static YamlNode.Mapping parse(String source, String yaml) {
        try {
            return YamlDocument.parse(source, yaml);
        } catch (ConfigException e) {
            return YamlDocument.parse(source, ExpandedText.keepingReferences(yaml));
        }
    }

    private void main(YamlNode.Mapping root) {
        boolean isCluster =
                hasRing(tree)
                        && tree.get("target") == null
                        && tree.get("ingest.kafka") == null
                        && tree.get("peers") == null;
        target();
        flatLimits(root);
        rename(tree, "");
        compactor();
        if (tree.get(DEFAULTS) instanceof YamlTree limits) {
            removeLocalBlocks(limits, DEFAULTS);
        }
        blockVersion();
        removeRetired(tree, Schema.ROOT, "", "", true);
        isOld = notes.size() > ignoredKeys;
        if (!notes.isEmpty()) {
            if (isCluster) {
                notes.add(
                        "the file has a ring, which no longer joins instances: set peers.enabled"
                                + " for replicas of target all, or ingest.kafka for microservices"
                                + " mode");
            }
            localData();
            runtimeFile();
        }
    }

    private void tenants(YamlNode.Mapping written) {
        YamlTree tenants = (YamlTree) tree.get("overrides");
        for (YamlNode.Entry tenant : written.entries()) {
            String path = "overrides." + tenant.key();
            if (tenant.value() instanceof YamlNode.Mapping old) {
                boolean isFlat = LegacyLimits.isFlat(old);
                YamlTree limits = YamlTree.of(isFlat ? LegacyLimits.toScoped(old) : old);
                if (isFlat) {
                    notes.add("moved the flat limits of " + path + " into their blocks");
                }
                tenants.entries.put(tenant.key(), limits);
                removeLocalBlocks(limits, path);
                // The name of a profile is no limit, so the schema lacks it.
                Object profile = limits.entries.remove(LimitProfiles.REFERENCE);
                removeRetired(limits, Schema.LIMITS, path + ".", DEFAULTS + ".", true);
                if (profile != null) {
                    limits.entries.put(LimitProfiles.REFERENCE, profile);
                }
            }
        }
        isOld = notes.size() > ignoredKeys;
    }

    private void set(String path, String value, String reason) {
        tree.put(path, YamlTree.plain(value));
        notes.add("set %s to %s: %s".formatted(path, value, reason));
    }

    private void target() {
        String old = YamlTree.text(tree.get("target"));
        RetiredKeys.successorOfTarget(old)
                .ifPresent(next ->
                        set("target", next.target(), "there is no " + old + "; " + next.advice()));
    }

    /**
     * Compose files and charts name the target in the command, so only the ring shows a cluster.
     */
    static boolean hasRing(YamlTree tree) {
        String factor = YamlTree.text(tree.get("ingester.lifecycler.ring.replication_factor"));
        String store = YamlTree.text(tree.get("ingester.lifecycler.ring.kvstore.store"));
        return (tree.get("memberlist.join_members") instanceof List<?> members
                        && !members.isEmpty())
                || !YamlTree.text(tree.get("memberlist.join_members")).isEmpty()
                || !List.of("", "1").contains(factor)
                || List.of("consul", "etcd", "multi").contains(store);
    }

    private void flatLimits(YamlNode.Mapping root) {
        if (!(root.get("overrides") instanceof YamlNode.Mapping overrides)
                || overrides.entries().stream().noneMatch(entry -> isFlatLimit(entry.key()))) {
            return;
        }
        if (overrides.get("defaults") != null) {
            throw ConfigException.of(
                    overrides.position(),
                    "overrides",
                    "has limits both in defaults and beside it; move them all into defaults");
        }
        var frame = (SchemaNode.Block) Schema.ROOT.children().get("overrides");
        List<YamlNode.Entry> flat =
                overrides.entries().stream()
                        .filter(entry -> !frame.children().containsKey(entry.key()))
                        .toList();
        flat.forEach(entry -> tree.remove("overrides." + entry.key()));
        YamlNode.Mapping limits = new YamlNode.Mapping(overrides.position(), flat);
        tree.put(DEFAULTS, YamlTree.of(LegacyLimits.toScoped(limits)));
        notes.add("moved the flat limits of overrides to overrides.defaults");
    }

    private static boolean isFlatLimit(String key) {
        return LegacyLimits.isFlat(key)
                || Schema.LIMITS.child(key) != null
                || RetiredKeys.whyRemoved(DEFAULTS + "." + key).isPresent();
    }

    private void rename(YamlTree block, String path) {
        for (String key : List.copyOf(block.entries.keySet())) {
            if (block.entries.get(key) instanceof YamlTree inner) {
                rename(inner, path + key + ".");
            } else if (block.entries.get(key) instanceof YamlNode.Scalar value) {
                Optional<String> to = RetiredKeys.renamedTo(path + key);
                if (to.isPresent()) {
                    block.entries.remove(key);
                    move(value, path + key, to.get());
                }
            }
        }
    }

    private void move(YamlNode.Scalar value, String from, String to) {
        if (value.isNull()) {
            return;
        }
        String present = YamlTree.text(tree.get(to));
        if (!present.isEmpty() && !present.equals(value.text())) {
            throw ConfigException.of(
                    value.position(),
                    from,
                    "differs from "
                            + to
                            + (to.endsWith("key") ? "" : ", which is " + present)
                            + "; remove one of them");
        }
        tree.put(to, value);
        notes.add("moved " + from + " to " + to);
        if (to.startsWith(DEFAULTS)) {
            notes.add("Tempo 3 needs that key in each entry of the runtime file too");
        }
    }

    /** Migrates the compactor's settings, since dropping one could change how long data is kept. */
    private void compactor() {
        for (String path : List.of("compactor.compaction", "compactor")) {
            switch (tree.get(path)) {
                case YamlNode.Scalar scalar when !scalar.isNull() ->
                        throw ConfigException.of(
                                scalar.position(),
                                path,
                                "expected keys and values; write them out");
                case YamlTree block ->
                        block.entries.keySet().stream()
                                .filter(key -> RetiredKeys.whyRemoved(path + "." + key).isEmpty())
                                .forEach(key -> unknown(block, key, NO_KEYS, path + "." + key));
                case null, default -> {}
            }
        }
    }

    private void removeLocalBlocks(YamlTree limits, String path) {
        if (limits.get("metrics_generator.processors") instanceof List<?> names
                && names.removeIf(name -> YamlTree.text(name).equals("local-blocks"))) {
            notes.add(
                    "removed local-blocks from %s.metrics_generator.processors: metrics queries need none"
                            .formatted(path));
        }
    }

    private void blockVersion() {
        String version = "storage.trace.block.version";
        String old = YamlTree.text(tree.get(version));
        if (RetiredKeys.isOldBlockVersion(old)) {
            String stored = old.equals("vParquet3") ? "are still read" : "cannot be read";
            set(version, "vParquet4", "blocks of " + old + " are not written, and " + stored);
        }
    }

    /**
     * @param path the block's path in the file, with a dot
     * @param general the same as {@link RetiredKeys} knows it
     * @param hasEffect false within blocks that this server ignores, such as {@code memberlist}
     */
    private void removeRetired(
            Object value, SchemaNode.Block schema, String path, String general, boolean hasEffect) {
        if (value instanceof List<?> items) {
            items.forEach(item -> removeRetired(item, schema, path, general, hasEffect));
        } else if (value instanceof YamlTree block) {
            for (String key : List.copyOf(block.entries.keySet())) {
                switch (schema.child(key)) {
                    case null -> {
                        Optional<String> reason = RetiredKeys.whyRemoved(general + key);
                        if (reason.isEmpty() && hasEffect) {
                            unknown(block, key, schema, path + key);
                        } else {
                            ignoredKeys += reason.isEmpty() ? 1 : 0;
                            removed(
                                    path + key,
                                    block.entries.remove(key),
                                    reason.orElse("its block has no effect here"));
                        }
                    }
                    case SchemaNode.Block inner ->
                            removeRetired(
                                    block.entries.get(key),
                                    inner,
                                    path + key + ".",
                                    general + key + ".",
                                    hasEffect && inner.mark() == SchemaNode.Mark.HONOURED);
                    case SchemaNode.Leaf _ -> {}
                }
            }
        }
    }

    private void unknown(YamlTree block, String key, SchemaNode.Block schema, String path) {
        problems.add(
                schema.children().isEmpty()
                        ? new ConfigProblem(block.position(key), path, "unknown key")
                        : Decoder.unknownKey(block.position(key), key, schema, path));
    }

    private void removed(String path, Object value, String reason) {
        List<String> keys = new ArrayList<>();
        leaves(value, "", keys);
        String within = keys.isEmpty() ? "" : " (" + String.join(", ", keys) + ")";
        notes.add("removed " + path + within + ": " + reason);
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
            set(legacy, "true", "the runtime file may have flat limits; migrate that file too");
        }
    }
}
