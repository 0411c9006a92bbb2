package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

final class StartCacheTest {

    @TempDir Path folder;
    private Path jar;

    @BeforeEach
    void install() throws IOException {
        jar = Files.writeString(folder.resolve("tempo.jar"), "classes");
    }

    private StartCache cache(List<String> chosen, String... arguments) {
        return StartCache.of(
                jar,
                Path.of("java"),
                chosen,
                List.of("-Xmx640m"),
                List.of(arguments),
                Map.of("XDG_CACHE_HOME", folder.toString()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-target=querier", "--config.file x.yaml", "-health.url=http://x"})
    void aServerIsRecorded(String arguments) {
        String[] words =
                Arrays.stream(arguments.split(" "))
                        .filter(w -> !w.isEmpty())
                        .toArray(String[]::new);
        assertThat(cache(List.of(), words).options()).contains("-XX:AOTMode=record");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "query tags",
                "loadgen",
                "-version",
                "--help",
                "-health",
                "-config.file=x.yaml -config.verify=true"
            })
    void whatIsOverSoonIsNot(String arguments) {
        StartCache cache = cache(List.of(), arguments.split(" "));
        assertThat(cache.aot()).isEmpty();
        assertThat(cache.options()).contains("-XX:+AutoCreateSharedArchive");
    }

    @Test
    void whatAFailedStartRecordedIsForgotten() throws IOException {
        StartCache cache = cache(List.of(), "-target=all");
        Path recorded = Path.of(cache.options().get(1).replace("-XX:AOTConfiguration=", ""));
        Files.writeString(recorded, "a few classes");
        cache.finish(1, List.of("-Xmx640m"), jar.toString());
        assertThat(recorded).doesNotExist();
        assertThat(cache(List.of(), "-target=all").options()).contains("-XX:AOTMode=record");
    }

    @Test
    void eachComponentHasACacheOfItsOwnThatStays() throws IOException {
        Path whole = cache(List.of()).aot().orElseThrow().file();
        Path frontend = cache(List.of(), "-target=query-frontend").aot().orElseThrow().file();
        Path querier = cache(List.of(), "--target", "querier").aot().orElseThrow().file();
        List<Path> files = List.of(whole, frontend, querier);
        assertThat(files).doesNotHaveDuplicates();
        for (Path file : files) {
            Files.writeString(file, "classes");
        }
        assertThat(cache(List.of(), "-target=all").aot().orElseThrow().file()).isEqualTo(whole);
        assertThat(cache(List.of(), "-target=../x").aot().orElseThrow().file()).isEqualTo(whole);
        cache(List.of(), "query", "tags");
        cache(List.of(), "-target=querier");
        assertThat(files).allSatisfy(file -> assertThat(file).exists());
    }

    @Test
    void aTrainedCacheServesOneProcessOfItsJarAndOptions() throws IOException {
        TrainedCache trained =
                TrainedCache.of(jar, Path.of("java"), List.of(), List.of("-Xmx640m"));
        String used = "-XX:AOTCache=" + Files.writeString(folder.resolve("tempo.aot"), "classes");
        assertThat(cache(List.of()).options()).as("while it is made").doesNotContain(used);
        trained.seal();
        assertThat(cache(List.of()).options()).contains(used);
        assertThat(cache(List.of(), "-target=all").aot()).as("what is recorded").isEmpty();
        assertThat(cache(List.of(), "-target=querier").options()).doesNotContain(used);
        assertThat(cache(List.of("-Dfile.encoding=UTF-8")).options()).contains(used);
        assertThat(cache(List.of("-Xss2m")).options()).doesNotContain(used);
        Files.writeString(jar, "other classes");
        assertThat(cache(List.of()).options()).contains("-XX:AOTMode=record");
    }

    @Test
    void aChosenCacheIsTheOnlyOne() {
        assertThat(cache(List.of("-XX:AOTCache=own.aot"))).isEqualTo(StartCache.NONE);
        assertThat(cache(List.of("-Xshare:off"))).isEqualTo(StartCache.NONE);
    }
}
