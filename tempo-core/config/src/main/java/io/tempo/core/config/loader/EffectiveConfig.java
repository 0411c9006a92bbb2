package io.tempo.core.config.loader;

import io.tempo.core.config.schema.Rendering;
import io.tempo.core.config.schema.Section;

/** Every key with its value, for the status page. Secrets are masked. Thread-safe. */
public final class EffectiveConfig {

    private final Section values;
    private final Section defaults;

    EffectiveConfig(Section values, Section defaults) {
        this.values = values;
        this.defaults = defaults;
    }

    /**
     * YAML, as {@code /status/config?mode=} shows it.
     *
     * @param mode null or "" for all, {@code diff} for what is not as by default, {@code defaults}
     * @throws IllegalArgumentException for another mode
     */
    public String yaml(String mode) {
        return switch (mode == null ? "" : mode) {
            case "" -> Rendering.yaml(values);
            case "diff" -> Rendering.difference(values, defaults);
            case "defaults" -> Rendering.yaml(defaults);
            default ->
                    throw new IllegalArgumentException(
                            "unknown value for mode query parameter: " + mode);
        };
    }

    /**
     * The limits of tenants that nothing is said about, as YAML with the key {@code defaults}.
     *
     * @param mode as for {@link #yaml}
     */
    public String limitsYaml(String mode) {
        Section limits = limits(mode.equals("defaults") ? defaults : values);
        String yaml =
                mode.equals("diff")
                        ? Rendering.difference(limits, limits(defaults))
                        : Rendering.yaml(limits);
        return yaml.isBlank() || yaml.equals("{}\n")
                ? "defaults: {}\n"
                : "defaults:\n" + yaml.indent(2);
    }

    /** A copy of {@code overrides.defaults}. */
    public Section defaultLimits() {
        return limits(values).copy();
    }

    private static Section limits(Section of) {
        return of.section("overrides").section("defaults");
    }

    /** The value of a key of the type string, also of one that has no effect. */
    public String text(String path) {
        return (String) values.at(path);
    }
}
