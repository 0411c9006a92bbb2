package io.tempo.querier.diagnosis.changes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VersionConditionsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ resource.service.version = `2` }",
                "{ `2` = .service.version && status = error }",
                "{ resource.\"service.version\" =~ \"2.*\" }",
                "{ resource.service.version = nil }",
                "{ !(resource.service.version = `1`) }",
                "({ resource.service.version = `2` } && { }) | { status = error }",
                "({ resource.service.version = `2` } | count() > 1) && ({ } | count() > 2)"
            })
    void conditionOnTheVersionIsFound(String query) {
        assertThat(VersionConditions.in(query)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ }",
                "{ span.text = \"resource.service.version = `2`\" }",
                "{ span.peer.service.version = `2` }",
                "{ } | select(resource.service.version)"
            })
    void similarTextIsNoConditionOnTheVersion(String query) {
        assertThat(VersionConditions.in(query)).isEmpty();
    }
}
