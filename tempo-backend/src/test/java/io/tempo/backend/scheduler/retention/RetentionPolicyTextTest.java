package io.tempo.backend.scheduler.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.config.OverrideLimits.TraceRetention;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Which changes of a policy count as a shortening. */
final class RetentionPolicyTextTest {

    /** Describes a text such as "3 errors=30 own=100": days, rules in days, and size limits. */
    private static String describe(String policy) {
        List<String> words = List.of(policy.split(" ", -1));
        List<TraceRetention> rules = new ArrayList<>();
        long own = 0;
        long shared = 0;
        for (String word : words.stream().filter(w -> w.contains("=")).toList()) {
            String name = word.substring(0, word.indexOf('='));
            long value = Long.parseLong(word.substring(word.indexOf('=') + 1));
            switch (name) {
                case "own" -> own = value;
                case "shared" -> shared = value;
                default -> rules.add(new TraceRetention(name, Duration.ofDays(value)));
            }
        }
        Duration blocks = Duration.ofDays(Long.parseLong(words.getFirst()));
        String key = words.contains("default") ? "" : "block_retention";
        RetentionPolicy retention = new RetentionPolicy(blocks, key, rules, own, false);
        return RetentionPolicyText.describe(
                new CompactionPolicy(words.contains("disabled"), Duration.ZERO, retention), shared);
    }

    @ParameterizedTest
    @CsvSource({
        "3, 30",
        "30, 0",
        "0, 0 disabled",
        "14, 14 default",
        "3, 3 errors=30",
        "3 errors=30, 3 errors=0",
        "3 health=1, 3",
        "3 health=1, 3 errors=30 health=1",
        "3 health=1, 3 health=1 errors=30",
        "3 health=1 errors=30, 3 errors=30 health=1",
        "3 errors=30, 30",
        "3 own=100, 3 own=200",
        "3 own=100 shared=500, 3 own=100",
    })
    void onlyTheChangeToTheShorterPolicyIsAShortening(String shorter, String longer) {
        assertThat(RetentionPolicyText.shortens(describe(longer), describe(shorter))).isTrue();
        assertThat(RetentionPolicyText.shortens(describe(shorter), describe(longer))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"3 health=1, 3 ping=1", "3 errors=30, 7", "14 default, 30", "3, 30 own=100"})
    void aChangeThatKeepsSomeTracesLongerAndOthersShorterIsAShortening(String one, String other) {
        assertThat(RetentionPolicyText.shortens(describe(one), describe(other))).isTrue();
        assertThat(RetentionPolicyText.shortens(describe(other), describe(one))).isTrue();
    }

    @Test
    void aChangeFromAnUnknownTextIsAShortening() {
        assertThat(RetentionPolicyText.shortens("keep it all", describe("3"))).isTrue();
        assertThat(RetentionPolicyText.shortens("block_retention long", describe("3"))).isTrue();
    }
}
