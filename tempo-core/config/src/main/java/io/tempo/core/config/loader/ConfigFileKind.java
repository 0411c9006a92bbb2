package io.tempo.core.config.loader;

import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.RetiredKeys;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.YamlNode;

import java.util.Set;

/** The kinds of Tempo configuration file that can be migrated. */
public enum ConfigFileKind {
    /** The file of {@code -config.file}. */
    MAIN,
    /** The file of {@code overrides.per_tenant_override_config}. */
    TENANT_LIMITS;

    /** Top-level keys of the charts {@code tempo} and {@code tempo-distributed}. */
    private static final Set<String> HELM_KEYS =
            Set.of(
                    "tempo",
                    "traces",
                    "global",
                    "global_overrides",
                    "gateway",
                    "minio",
                    "metricsGenerator",
                    "queryFrontend",
                    "tempoQuery",
                    "multitenancyEnabled",
                    "serviceAccount",
                    "serviceMonitor");

    /** Keys that these charts have at the top or in a component. */
    private static final Set<String> HELM_COMPONENT_KEYS =
            Set.of("replicas", "resources", "persistence", "config", "extraArgs", "extraEnv");

    /**
     * Recognises a document.
     *
     * @throws ConfigException if it is another file, saying which
     */
    static ConfigFileKind of(YamlNode.Mapping root) {
        if (root.get("apiVersion") != null) {
            throw refusal(
                    root,
                    "this is a Kubernetes object, not a configuration of Tempo; save the"
                            + " configuration in it as a file, and migrate that");
        }
        if (root.entries().stream().anyMatch(ConfigFileKind::isHelmValue)) {
            throw refusal(
                    root,
                    "these are values of a Helm chart, not a configuration of Tempo; migrate the"
                            + " tempo.yaml in the ConfigMap that helm template prints");
        }
        if (root.entries().stream().noneMatch(entry -> isOfTempo(entry.key()))) {
            throw refusal(root, "this is not a configuration of Tempo: it has none of its keys");
        }
        boolean hasTenants =
                root.entries().size() == 1
                        && root.get("overrides") instanceof YamlNode.Mapping overrides
                        && overrides.entries().stream().anyMatch(ConfigFileKind::isTenant)
                        && overrides.get("defaults") == null;
        boolean hasProfiles =
                root.entries().size() == 2
                        && root.get(LimitProfiles.KEY) != null
                        && root.get("overrides") instanceof YamlNode.Mapping;
        return hasTenants || hasProfiles ? TENANT_LIMITS : MAIN;
    }

    private static ConfigException refusal(YamlNode.Mapping root, String message) {
        return ConfigException.of(root.position(), "", message);
    }

    private static boolean isHelmValue(YamlNode.Entry entry) {
        return HELM_KEYS.contains(entry.key())
                || HELM_COMPONENT_KEYS.contains(entry.key())
                || (isOfTempo(entry.key())
                        && !entry.key().equals("overrides")
                        && entry.value() instanceof YamlNode.Mapping component
                        && HELM_COMPONENT_KEYS.stream().anyMatch(k -> component.get(k) != null));
    }

    private static boolean isOfTempo(String key) {
        return Schema.ROOT.child(key) != null || RetiredKeys.whyRemoved(key).isPresent();
    }

    private static boolean isTenant(YamlNode.Entry entry) {
        var overrides = (SchemaNode.Block) Schema.ROOT.child("overrides");
        return entry.value() instanceof YamlNode.Mapping limits
                && overrides.child(entry.key()) == null
                && (LegacyLimits.isFlat(limits)
                        || limits.entries().stream()
                                .anyMatch(limit -> Schema.LIMITS.child(limit.key()) != null));
    }
}
