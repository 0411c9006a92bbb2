package io.tempo.app.status;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;

import io.tempo.core.testing.Checkout;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Keeps the tables of {@code docs/metrics.md} equal to the help texts. {@code MonitoringTest}
 * checks that a running cluster exposes no metric that they lack.
 */
final class MetricReferenceTest {

    @Test
    void referenceHasEachHelpText() throws IOException {
        Path page = Checkout.find("docs/metrics.md").orElseThrow();
        String current = Files.readString(page);
        String expected = current.substring(0, current.indexOf("\n## ")) + tables();
        if ("rewrite".equals(System.getProperty("reference"))) {
            Files.writeString(page, expected);
        }
        assertThat(page).as("rewrite it with -Dreference=rewrite").hasContent(expected);
    }

    /** After the file's header, each comment begins a section. */
    private static String tables() throws IOException {
        String texts =
                Resources.toString(
                        Resources.getResource(MetricHelp.class, "metric-help.properties"), UTF_8);
        return texts.substring(texts.indexOf("\n\n") + 1)
                .replaceAll("(?m)^# (.*)", "## $1\n\n| Metric | Meaning |\n|---|---|")
                .replaceAll("(?m)^(\\w+) = (.*)", "| `$1` | $2 |");
    }
}
