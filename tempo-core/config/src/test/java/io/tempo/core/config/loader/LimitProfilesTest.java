package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.schema.ConfigException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;

final class LimitProfilesTest {
    private static final String SMALL = "{ingestion: {rate_limit_bytes: 400000}}";
    private static final String LONG = "{compaction: {block_retention: 300d}}";

    private static TenantLimits parse(String text) {
        return TenantLimits.parse("limits", text, TestConfigLoader.loadYaml("main", ""));
    }

    @Test
    void aProfileMeansTheSameAsItsKeysInTheEntry() {
        TenantLimits named =
                parse(
                        """
                        overrides: {shop: {profile: small}, "*": {profile: shop}}
                        profiles: {small: %s, shop: %s}
                        """
                                .formatted(SMALL, LONG));
        TenantLimits written = parse("overrides: {shop: %s, '*': %s}".formatted(SMALL, LONG));

        assertThat(named.yaml()).isEqualTo(written.yaml());
        assertThat(named.byTenant()).containsOnlyKeys("shop", "*");
        assertThat(named.byTenant().get("shop").compaction().blockRetention())
                .isEqualTo(Duration.ofDays(300));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {profiles: {a: {}}, overrides: {t: {profile: b}}} | overrides.t.profile: expected one of the profiles [a], found 'b'
                    {profiles: {a: {}}, overrides: {t: {profile: }}} | found nothing
                    {profiles: {a: {}}, overrides: {t: {profile: a, global: {}}}} | no other key
                    {profiles: {a: {profile: b}, b: {}}} | cannot refer to another profile
                    {profiles: {a: }} | profiles.a: expected limits, found nothing
                    {profiles: {a: {block_retention: 1d}}} | flat form
                    {profiles: {unused: {compaction: {block_retention: soon}}}} | profiles.unused.compaction.block_retention
                    {profiles: [a]} | expected profiles, found a list
                    """)
    void aMistakeIsNamed(String file, String message) {
        assertThatThrownBy(() -> parse(file))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(message);
    }
}
