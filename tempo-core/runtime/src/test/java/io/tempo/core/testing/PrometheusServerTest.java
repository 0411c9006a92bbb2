package io.tempo.core.testing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

@Order(1)
@Tag("slow")
class PrometheusServerTest {

    /** It scrapes itself; the scraped samples survive {@code kill}. */
    @Test
    void scrapesAnswersAndStartsAgain(@TempDir Path directory) {
        try (PrometheusServer server =
                PrometheusServer.start(
                        directory,
                        """
                        scrape_configs:
                          - job_name: itself
                            scrape_interval: 100ms
                            scrape_timeout: 100ms
                            file_sd_configs:
                              - files: [targets.yml]
                                refresh_interval: 100ms
                        """)) {
            assertThat(server.value("vector(1) * 7")).isEqualTo(7);
            assertThat(server.query("up")).isEmpty();
            Eventually.passes(
                    "it scrapes itself",
                    () -> {
                        Files.writeString(
                                directory.resolve("targets.yml"),
                                "[{targets: ['" + server.url().substring(7) + "']}]");
                        assertThat(server.value("up{job=\"itself\"}")).isEqualTo(1);
                    });

            int samples = server.range("up[1h]").size();
            server.kill();
            server.start();

            assertThat(server.range("up[1h]")).hasSizeGreaterThanOrEqualTo(samples - 1);
        }
    }
}
