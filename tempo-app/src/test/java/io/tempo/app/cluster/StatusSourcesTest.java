package io.tempo.app.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;

import io.tempo.core.testing.Checkout;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Ties the status to the metrics and the alerts. It reads metrics by name, so one that is renamed
 * would silently mean <i>healthy</i>.
 */
final class StatusSourcesTest {

    private static String read(String path) throws IOException {
        return Files.readString(Checkout.find(path).orElseThrow());
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(one -> one.group(1)).toList();
    }

    /** The number after the last {@code >} in the expression of a shipped alert. */
    static double threshold(String alert) throws IOException {
        String rule =
                find(
                                "(?s)alert: " + alert + "\n(.*?)labels:",
                                read("docker/helm/monitoring/alerts.yaml"))
                        .getFirst();
        return Double.parseDouble(find("> ([\\d.]+)", rule).getLast());
    }

    @Test
    void eachMetricThatTheStatusReadsExists() throws IOException {
        List<String> names = new ArrayList<>();
        Path folder = Checkout.find("tempo-app/src/main/java/io/tempo/app/cluster").orElseThrow();
        try (Stream<Path> sources = Files.list(folder)) {
            for (Path source : sources.toList()) {
                names.addAll(find("\"(tempo(?:db)?_\\w+)\"", Files.readString(source)));
            }
        }
        String help =
                Resources.toString(
                        Resources.getResource("io/tempo/app/status/metric-help.properties"), UTF_8);

        assertThat(names)
                .hasSizeGreaterThan(25)
                .allSatisfy(name -> assertThat(help).containsPattern("\n" + name + "(_total)? = "));
    }

    @Test
    void eachAlertHasAProblemOrAnExemption() throws IOException {
        assertThat(find("`(Tempo[A-Z]\\w+)`", read("docs/status.md")))
                .containsExactlyInAnyOrderElementsOf(
                        find("alert: (\\w+)", read("docker/helm/monitoring/alerts.yaml")));
    }

    @Test
    void eachKindOfSymptomRuleIsDocumented() throws IOException {
        assertThat(find("\n\\| `([a-z_]+)` ", read("docs/status.md")))
                .containsAll(
                        SymptomRule.ALL.stream()
                                .map(rule -> rule.kind().name().toLowerCase(Locale.ROOT))
                                .toList());
    }
}
