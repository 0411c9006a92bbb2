package io.tempo.core.config.loader;

import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.OverridesConfig;
import io.tempo.core.config.RateStrategy;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Decoder;
import io.tempo.core.config.schema.Environment;
import io.tempo.core.config.schema.ExpandedText;
import io.tempo.core.config.schema.ExpandedValues;
import io.tempo.core.config.schema.Position;
import io.tempo.core.config.schema.Rendering;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.Section;
import io.tempo.core.config.schema.YamlDocument;
import io.tempo.core.config.schema.YamlNode;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The per-tenant limits from the file that {@code overrides.per_tenant_override_config} names.
 *
 * @param byTenant limits by tenant id; {@code *} is for tenants that are not named
 * @param sections the same limits by key; not to be changed
 * @param withDefaultRetention the entries that leave out {@code block_retention}, where either the
 *     defaults or {@code *} leave it to the worker. They keep the blocks that its default spares,
 *     even if they have inherited a longer retention
 * @param warnings the settings that have no effect, or are likely mistakes
 * @param yaml the limits as text, for the status page; "" if there are none
 */
public record TenantLimits(
        Map<String, OverrideLimits> byTenant,
        Map<String, Section> sections,
        Set<String> withDefaultRetention,
        List<ConfigProblem> warnings,
        String yaml) {

    /** The instance in which no tenant has overrides. */
    public static final TenantLimits NONE =
            new TenantLimits(Map.of(), Map.of(), Set.of(), List.of(), "");

    /** The key of the entry for tenants that have none of their own. */
    public static final String WILDCARD = "*";

    /**
     * Reads the file.
     *
     * @param file path
     * @return the file's text
     * @throws ConfigException if it cannot be read
     */
    public static String read(String file) {
        return ConfigLoader.readFile(file);
    }

    /**
     * Reads the text of a file. An entry inherits the keys that {@code docs/configuration.md} lists
     * from {@code overrides.defaults} and {@code *}; any other key that it leaves out is 0 or off.
     *
     * @param source the file's name in messages
     * @param main the configuration that names the file
     * @throws ConfigException saying what is wrong with it
     */
    public static TenantLimits parse(String source, String text, LoadedConfig main) {
        YamlNode.Mapping root =
                YamlDocument.parse(
                        source,
                        main.expandEnvironment()
                                ? Environment.expand(source, text, System.getenv())
                                : ExpandedText.of(text));
        try {
            return of(root, main, List.of());
        } catch (ConfigException invalid) {
            // The conversion of a main file of Tempo 2 sets that key.
            if (!main.config().overrides().enableLegacyOverrides()
                    || !(root.get("overrides") instanceof YamlNode.Mapping tenants)) {
                throw invalid;
            }
            var converted = ConfigMigration.convertTenants(root, tenants).orElseThrow(() -> invalid);
            return of(converted.root(), main, converted.notes());
        }
    }

    private static TenantLimits of(YamlNode.Mapping root, LoadedConfig main, List<String> notes) {
        OverridesConfig config = main.config().overrides();
        InheritedLimits inherited = new InheritedLimits(main);
        List<ConfigProblem> problems = new ArrayList<>();
        List<ConfigProblem> warnings = new ArrayList<>();
        notes.forEach(note -> warnings.add(new ConfigProblem(root.position(), "", note)));
        Map<String, Section> byTenant = new LinkedHashMap<>();
        LimitProfiles profiles =
                new LimitProfiles(entries(root, LimitProfiles.KEY, "profiles", problems), problems);
        Reader reader =
                new Reader(
                        config, main.queries(), inherited, profiles, problems, warnings, byTenant, new HashSet<>());
        // Unused profiles are checked too. Tenants would only repeat the errors of used ones.
        profiles.forEach((path, limits) -> reader.decode(limits, path, new Decoder()));
        if (problems.isEmpty()) {
            entries(root, "overrides", "tenants", problems).forEach(reader::tenant);
        }
        for (YamlNode.Entry entry : root.entries()) {
            if (!entry.key().equals("overrides") && !entry.key().equals(LimitProfiles.KEY)) {
                problems.add(
                        new ConfigProblem(
                                entry.position(),
                                entry.key(),
                                "unknown key; known here: overrides, profiles"));
            }
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        inherited
                .warnings()
                .forEach(text -> warnings.add(new ConfigProblem(root.position(), "", text)));
        Set<String> withDefaultRetention = inheritFromWildcard(byTenant, main);
        Map<String, OverrideLimits> limits = new HashMap<>();
        StringBuilder yaml = new StringBuilder();
        byTenant.forEach((tenant, section) -> {
            limits.put(tenant, OverrideLimits.of(section));
            Rendering.named(yaml, tenant, section);
        });
        return new TenantLimits(
                Map.copyOf(limits),
                Map.copyOf(byTenant),
                withDefaultRetention,
                List.copyOf(warnings),
                yaml.toString());
    }

    /** The entries under a top-level key, which may be absent or empty. */
    private static List<YamlNode.Entry> entries(
            YamlNode.Mapping root, String key, String expected, List<ConfigProblem> problems) {
        YamlNode value = root.get(key) == null ? null : ExpandedValues.yaml(root.get(key));
        if (value instanceof YamlNode.Mapping mapping) {
            return mapping.entries();
        }
        if (value != null && !(value instanceof YamlNode.Scalar s && s.isNull())) {
            String found = YamlNode.describe(value);
            problems.add(
                    new ConfigProblem(
                            value.position(), key, "expected " + expected + ", found " + found));
        }
        return List.of();
    }

    /** Completes the entries, and returns those {@link #withDefaultRetention}. */
    private static Set<String> inheritFromWildcard(
            Map<String, Section> byTenant, LoadedConfig main) {
        if (!byTenant.containsKey(WILDCARD)) {
            return Set.of();
        }
        WildcardLimits wildcard = new WildcardLimits(byTenant.get(WILDCARD), main);
        Set<String> withDefaultRetention = new HashSet<>();
        byTenant.forEach((tenant, entry) -> {
            if (!tenant.equals(WILDCARD)) {
                if (wildcard.mayUseWorkerRetention(entry)) {
                    withDefaultRetention.add(tenant);
                }
                wildcard.applyTo(entry);
            }
        });
        return Set.copyOf(withDefaultRetention);
    }

    private record Reader(
            OverridesConfig config,
            QueryValidator queries,
            InheritedLimits inherited,
            LimitProfiles profiles,
            List<ConfigProblem> problems,
            List<ConfigProblem> warnings,
            Map<String, Section> byTenant,
            Set<String> warned) {

        void tenant(YamlNode.Entry entry) {
            String path = "overrides." + entry.key();
            switch (ExpandedValues.decide(entry.value(), Schema.LIMITS)) {
                case YamlNode.Mapping written ->
                        profiles.resolve(written, path).ifPresent(own -> tenant(entry, path, own));
                case YamlNode.Scalar s when s.isNull() -> {} // nothing is said about the tenant
                case YamlNode other ->
                        problems.add(
                                new ConfigProblem(
                                        other.position(),
                                        path,
                                        "expected limits, found " + YamlNode.describe(other)));
            }
        }

        private void tenant(YamlNode.Entry entry, String path, YamlNode.Mapping written) {
            YamlNode.Mapping scoped = written;
            if (LegacyLimits.isFlat(written)) {
                if (!config.enableLegacyOverrides()) {
                    problems.add(
                            new ConfigProblem(
                                    written.position(),
                                    path,
                                    "limits in the flat form of older releases need"
                                            + " overrides.enable_legacy_overrides: true"));
                    return;
                }
                scoped = LegacyLimits.toScoped(written);
            }
            Decoder decoder = new Decoder();
            Section limits = decode(scoped, path, decoder);
            if (limits == null) {
                return;
            }
            warnings.addAll(decoder.warnings());
            inherited.note(entry.key(), key -> decoder.positions().containsKey(path + ".compaction." + key));
            ConditionalDefaults.limitBurst(limits.section("ingestion"));
            if ((Long) limits.at("ingestion.rate_limit_bytes") == 0) {
                warnings.add(
                        new ConfigProblem(
                                entry.position(),
                                path,
                                "has an ingestion.rate_limit_bytes of 0: its spans are refused"));
            }
            unsupported(limits, path, decoder.positions());
            // The defaults' in any case, as the reference has it.
            limits.setAt(
                    "ingestion.rate_strategy", text(config.defaults().ingestion().rateStrategy()));
            limits.setAt(
                    "read.max_condition_groups_per_tag_query",
                    (long) config.defaults().read().maxConditionGroupsPerTagQuery());
            byTenant.put(entry.key(), limits);
        }

        /** The written limits over the inherited ones; null if they have errors. */
        Section decode(YamlNode.Mapping written, String path, Decoder decoder) {
            Section limits = Section.zero(Schema.LIMITS);
            inherited.copyTo(limits);
            decoder.decode(written, limits, path);
            List<ConfigProblem> wrong = new ArrayList<>(decoder.problems());
            if (wrong.isEmpty()) {
                new LimitChecks(decoder.positions(), wrong, queries).limits(limits, path);
            }
            problems.addAll(wrong);
            return wrong.isEmpty() ? limits : null;
        }

        /** Warns of each key once, at the first tenant that sets it. */
        private void unsupported(Section limits, String path, Map<String, Position> positions) {
            List<ConfigProblem> found = new ArrayList<>();
            UnsupportedKeys.find(limits, Section.zero(Schema.LIMITS), path, positions, found);
            for (ConfigProblem warning : found) {
                if (warned.add(warning.path().substring(path.length()))) {
                    warnings.add(warning);
                }
            }
        }

        private static String text(RateStrategy strategy) {
            return strategy.name().toLowerCase(java.util.Locale.ROOT);
        }
    }
}
