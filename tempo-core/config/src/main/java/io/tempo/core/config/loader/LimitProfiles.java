package io.tempo.core.config.loader;

import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.ExpandedValues;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.YamlNode;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/** The {@code profiles} of a per-tenant overrides file: limits that tenants refer to by name. */
final class LimitProfiles {

    static final String KEY = "profiles";
    static final String REFERENCE = "profile";

    private final Map<String, YamlNode.Mapping> byName = new LinkedHashMap<>();
    private final List<ConfigProblem> problems;

    /** Reads the profiles. This and all later errors are added to {@code problems}. */
    LimitProfiles(List<YamlNode.Entry> profiles, List<ConfigProblem> problems) {
        this.problems = problems;
        for (YamlNode.Entry profile : profiles) {
            String path = KEY + "." + profile.key();
            YamlNode value = ExpandedValues.decide(profile.value(), Schema.LIMITS);
            if (profile.key().isEmpty()) {
                refuse(value, KEY, "a profile needs a name");
            } else if (!(value instanceof YamlNode.Mapping limits)) {
                refuse(value, path, "expected limits, found " + YamlNode.describe(value));
            } else if (limits.get(REFERENCE) != null) {
                refuse(value, path, "a profile cannot refer to another profile");
            } else if (LegacyLimits.isFlat(limits)) {
                refuse(value, path, "a profile cannot have the flat form of older releases");
            } else {
                byName.put(profile.key(), limits);
            }
        }
    }

    /** Passes each profile's path and limits. */
    void forEach(BiConsumer<String, YamlNode.Mapping> action) {
        byName.forEach((name, limits) -> action.accept(KEY + "." + name, limits));
    }

    /** The limits of the profile that an entry names, else its own; empty after an error. */
    Optional<YamlNode.Mapping> resolve(YamlNode.Mapping entry, String path) {
        YamlNode name = entry.get(REFERENCE);
        if (name == null) {
            return Optional.of(entry);
        }
        if (entry.entries().size() > 1) {
            refuse(name, path, "an entry with a profile can have no other key");
        } else if (name instanceof YamlNode.Scalar scalar && byName.containsKey(scalar.text())) {
            return Optional.of(byName.get(scalar.text()));
        } else {
            refuse(
                    name,
                    path + "." + REFERENCE,
                    "expected one of the profiles "
                            + byName.keySet()
                            + ", found "
                            + YamlNode.describe(name));
        }
        return Optional.empty();
    }

    private void refuse(YamlNode node, String path, String message) {
        problems.add(new ConfigProblem(node.position(), path, message));
    }
}
