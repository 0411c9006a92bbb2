package io.tempo.integration.api;

import io.tempo.app.GoldenBlock;
import io.tempo.core.testing.Golden;
import io.tempo.integration.GoldenAnswers;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The reference's answers to its data set, over HTTP: from the block in vParquet4 that it wrote,
 * from its block in vParquet5, and from the same data freshly sent.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GoldenApiTest {

    private static final List<String> FORMATS = List.of("vParquet4", "vParquet5");

    private TestTempo fresh;
    private TestTempo v4;
    private TestTempo v5;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        fresh = TestTempo.start(folder.resolve("fresh"));
        for (byte[] request : Golden.requests()) {
            fresh.send("application/json", request);
        }
        for (String format : FORMATS) {
            GoldenBlock.put(folder.resolve(format), format);
        }
        v4 = TestTempo.start(folder.resolve("vParquet4"));
        v5 = TestTempo.start(folder.resolve("vParquet5"));
    }

    @AfterAll
    void stop() {
        fresh.close();
        v4.close();
        v5.close();
    }

    private TestTempo tempo(String source) {
        return switch (source) {
            case "fresh" -> fresh;
            case "vParquet4" -> v4;
            case "vParquet5" -> v5;
            default -> throw new IllegalArgumentException(source);
        };
    }

    static Stream<Arguments> cases() {
        List<Golden.Query> queries = GoldenAnswers.queries();
        return Stream.of("vParquet4", "vParquet5", "fresh")
                .flatMap(source -> queries.stream().map(q -> Arguments.of(source, q)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void answersAsTheReference(String source, Golden.Query query) throws Exception {
        HttpResponse<String> response = tempo(source).get(GoldenAnswers.path(query));
        GoldenAnswers.check(query, response);
    }
}
