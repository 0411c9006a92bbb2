package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;

/** How the files of the web UI are served. */
class FilesTest {

    private static final Pattern SCRIPT = Pattern.compile("src=\"(main-\\w+\\.js)\"");

    private static final Pattern FILE = Pattern.compile("(?:href|src)=\"([\\w-]+\\.(?:js|css))\"");

    @Test
    void thePageAndItsFilesAreServed(@TempDir Path data) throws Exception {
        try (RunningTempo tempo = new RunningTempo(data)) {
            assertThat(tempo.get("/").headers().firstValue("location")).hasValue("ui/");
            assertThat(tempo.get("/ui?tenant=a&p=map").headers().firstValue("location"))
                    .hasValue("ui/?tenant=a&p=map");
            HttpResponse<byte[]> page = tempo.get("/ui/");
            assertThat(page.headers().firstValue("content-security-policy"))
                    .hasValueSatisfying(
                            policy -> assertThat(policy).contains("default-src 'none'"));
            assertThat(page.headers().firstValue("cache-control")).hasValue("no-cache");

            String script = "/ui/" + script(page);
            HttpResponse<byte[]> plain = tempo.get(script);
            HttpResponse<byte[]> packed = tempo.get(script, "Accept-Encoding", "gzip, br");
            assertThat(packed.headers().firstValue("content-encoding")).hasValue("gzip");
            assertThat(packed.headers().firstValue("cache-control"))
                    .hasValueSatisfying(caching -> assertThat(caching).contains("immutable"));
            assertThat(new GZIPInputStream(new ByteArrayInputStream(packed.body())).readAllBytes())
                    .isEqualTo(plain.body());

            // A browser has six connections to a server without HTTP/2.
            assertThat(FILE.matcher(text(page)).results().count()).isBetween(2L, 6L);
            int beforeFirstPaint = 0;
            Matcher named = FILE.matcher(text(page));
            while (named.find()) {
                beforeFirstPaint +=
                        tempo.get("/ui/" + named.group(1), "Accept-Encoding", "gzip").body().length;
            }
            assertThat(beforeFirstPaint).isBetween(20_000, 73_000);

            for (String wrong : new String[] {"main.js", "index.html.gz", "x.js"}) {
                assertThat(tempo.get("/ui/" + wrong).statusCode()).as(wrong).isEqualTo(404);
            }
        }
    }

    @Test
    void allFilesTogetherAreSmall() throws Exception {
        long size = 0;
        Path folder = Path.of("../../tempo-ui/target/classes/io/tempo/ui");
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.gz")) {
            for (Path file : files) {
                size += Files.size(file);
            }
        }
        assertThat(size).isBetween(100_000L, 297_000L);
    }

    @Test
    void aPrefixOfTheApiIsAlsoThatOfThePage(@TempDir Path data) throws Exception {
        String settings = "ui: {frame_ancestors: [https://a.example]}";
        try (RunningTempo tempo = new RunningTempo(data, "http_api_prefix: /tracing", settings)) {
            assertThat(tempo.get("/").headers().firstValue("location")).hasValue("tracing/ui/");
            assertThat(tempo.get("/tracing").headers().firstValue("location"))
                    .hasValue("tracing/ui/");
            assertThat(tempo.get("/tracing/").headers().firstValue("location")).hasValue("ui/");
            HttpResponse<byte[]> page = tempo.get("/tracing/ui/");
            assertThat(text(page)).contains("data-root=\"../../\"");
            assertThat(tempo.get("/tracing/ui/" + script(page)).statusCode()).isEqualTo(200);
            assertThat(page.headers().firstValue("content-security-policy"))
                    .hasValueSatisfying(policy ->
                            assertThat(policy)
                                    .contains("frame-ancestors 'self' https://a.example"));
            assertThat(text(tempo.get("/tracing/ui/settings"))).contains("\"metricsSeconds\":0");
        }
    }

    @Test
    void itCanBeSwitchedOff(@TempDir Path data) throws Exception {
        try (RunningTempo tempo = new RunningTempo(data, "ui: {enabled: false}")) {
            assertThat(tempo.get("/").statusCode()).isEqualTo(404);
            assertThat(tempo.get("/ui/").statusCode()).isEqualTo(404);
        }
    }

    private static String script(HttpResponse<byte[]> page) {
        Matcher script = SCRIPT.matcher(text(page));
        assertThat(script.find()).as(text(page)).isTrue();
        return script.group(1);
    }

    private static String text(HttpResponse<byte[]> page) {
        return new String(page.body(), StandardCharsets.UTF_8);
    }
}
