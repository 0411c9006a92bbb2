package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.file.StandardOpenOption.APPEND;

import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.integration.ChildTempo;
import io.tempo.integration.MainProcess;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

@FullSuite
class DemoTest {
    private static final String EVERY_SEARCH_IS_SLOW =
            "\nquery_frontend: {search: {duration_slo: 1ms}}\n";

    @Test
    void sendsTheShopUntilItIsStoppedAndLeavesNoData(@TempDir Path folder) throws Exception {
        Path temporary = Files.createDirectory(folder.resolve("tmp"));
        try (ChildTempo demo =
                ChildTempo.start(
                        folder,
                        flags -> {
                            Files.writeString(
                                    folder.resolve("tempo.yaml"), EVERY_SEARCH_IS_SLOW, APPEND);
                            return MainProcess.command("demo", flags[0])
                                    .options("-Djava.io.tmpdir=" + temporary);
                        })) {
            Eventually.passes(
                    "the warm-up has reached the map",
                    () ->
                            assertThat(demo.client().get("/metrics").body())
                                    .containsPattern("route=\"api_map\".*status_code=\"200\""));
            assertThat(demo.output()).doesNotContain("slow query");
            for (String query :
                    List.of(
                            "{ span.url.query = \"qty=0\" } >> { event.exception.message =~"
                                    + " \".*constraint violation.*\" }",
                            "{ event.exception.type = \"java.net.http.HttpTimeoutException\" }",
                            "{ span.url.path = \"/stock/7\" } > { span.db.system.name != nil &&"
                                    + " duration > 300ms }",
                            "{ span.gen_ai.usage.input_tokens > 0 }")) {
                Eventually.passes(
                        query + " is found",
                        () -> assertThat(demo.client().search(query).path("traces")).isNotEmpty());
            }
            long now = System.currentTimeMillis() / 1000;
            String fromNow = "/api/search?start=%d&end=%d".formatted(now, now + 3600);
            Eventually.passes(
                    "new traces arrive",
                    () -> assertThat(demo.client().json(fromNow).path("traces")).isNotEmpty());

            assertThat(demo.terminate()).isZero();
            assertThat(demo.output())
                    .contains("has started", "slow query")
                    .doesNotContain("Serving HTTP at");
        }
        assertThat(temporary).isDirectoryNotContaining("glob:**/tempo-demo*");
        assertThat(folder.resolve("blocks")).doesNotExist();
    }
}
