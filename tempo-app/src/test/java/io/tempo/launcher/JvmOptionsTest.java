package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;

final class JvmOptionsTest {

    private static final List<String> SERVER = List.of("-target=all");
    private static final String PARALLEL = "-XX:+UseParallelGC";
    private static final String LATE = "-XX:Tier4InvocationThreshold=15000";

    private static JvmOptions given(String... options) {
        return new JvmOptions(List.of(options), List.of());
    }

    @Test
    void aServerGetsHeapCollectorAndCompiler() {
        assertThat(given().withDefaults(List.of()))
                .anyMatch(option -> option.startsWith("-Xmx"))
                .contains(LATE)
                .containsAll(JvmOptions.REQUIRED);
    }

    @Test
    void theFlawedBase64CodeOfOlderJdksIsOff() {
        assertThat(given().withDefaults(SERVER)).contains("-XX:-UseBASE64Intrinsics");
    }

    @Test
    void aJvmThatCannotGetThatOptionIsWarnedOf() {
        Runtime.Version flawed = Runtime.Version.parse("25.0.5+7-LTS");
        assertThat(given().base64Warning(flawed).orElseThrow())
                .contains("25.0.5+7", "-XX:-UseBASE64Intrinsics");
        assertThat(given("-XX:-UseBASE64Intrinsics").base64Warning(flawed)).isEmpty();
        assertThat(given().base64Warning(Runtime.Version.parse("25.0.5.1+1-LTS"))).isEmpty();
    }

    @Test
    void aNewerJavaGetsNoOptionThatItDeprecates() {
        String[] options = {"-XX:InitiatingHeapOccupancyPercent=70", "-XX:-G1UseAdaptiveIHOP"};
        assertThat(given("-Xmx2g").withDefaults(SERVER, 26)).contains(options);
        assertThat(given("-Xmx2g").withDefaults(SERVER, 27)).doesNotContain(options);
    }

    @Test
    void theUserCanLetG1AdaptItsMarking() {
        assertThat(given("-Xmx2g", "-XX:+G1UseAdaptiveIHOP").withDefaults(SERVER, 25))
                .doesNotContain("-XX:-G1UseAdaptiveIHOP");
    }

    @Test
    void aLargeHeapBeginsSmallAndGrowsWithTheNeed() {
        assertThat(given("-Xmx2g").withDefaults(SERVER))
                .contains("-XX:+UseG1GC", "-Xms32m", "-XX:MinHeapFreeRatio=30")
                .noneMatch(option -> option.startsWith("-Xmn"));
        assertThat(given("-Xmx2g", "-Xms1g", "-XX:GCTimeRatio=19").withDefaults(SERVER))
                .doesNotContain("-Xms32m", "-XX:GCTimeRatio=3");
    }

    @Test
    void theJvmsThreadsFollowTheHeapOnALargeNode() {
        assertThat(given().threadLimits(192, 256))
                .containsExactly("-XX:ParallelGCThreads=4", "-XX:CICompilerCount=3");
        assertThat(given("-XX:CICompilerCount=2").threadLimits(192, 8192))
                .containsExactly("-XX:ParallelGCThreads=32");
        assertThat(given().threadLimits(4, 256)).isEmpty();
        assertThat(given().threadLimits(32, 8192)).isEmpty();
    }

    @Test
    void aLimitNeverGivesTheCollectorMoreThreadsThanTheJvmWould() {
        assertThat(given().threadLimits(128, 30 << 10)).contains("-XX:ParallelGCThreads=83");
        assertThat(given().threadLimits(16, 3840)).contains("-XX:ParallelGCThreads=13");
        assertThat(given().threadLimits(6, 1280)).contains("-XX:ParallelGCThreads=5");
    }

    @Test
    void aSmallHeapGetsACollectorThatReturnsMemory() {
        assertThat(given("-Xmx640m").withDefaults(SERVER))
                .contains("-XX:+UseSerialGC", "-XX:NewSize=16m", "-XX:MaxNewSize=80m");
        assertThat(given("-Xmx640m", "-Xms640m").withDefaults(SERVER))
                .contains("-Xmn80m")
                .doesNotContain("-Xms48m");
    }

    @Test
    void serversAndCommandsHaveCompactHeadersUnlessTheUserHasACacheOrDecides() {
        String compact = "-XX:+UseCompactObjectHeaders";
        assertThat(given().withDefaults(SERVER)).contains(compact);
        assertThat(given().withDefaults(List.of("query"))).contains(compact);
        assertThat(given("-XX:AOTCache=own.aot").withDefaults(SERVER)).doesNotContain(compact);
        assertThat(given("-XX:-UseCompactObjectHeaders").withDefaults(SERVER))
                .doesNotContain(compact);
    }

    @Test
    void theYoungGenerationAndTheFreeSpaceAreLimitedUnlessTheUserSizesThem() {
        assertThat(given("-Xmx2816m").withDefaults(SERVER))
                .contains("-XX:MaxNewSize=128m", "-XX:MaxHeapFreeRatio=60");
        assertThat(given("-Xmx1228m").withDefaults(SERVER)).contains("-XX:MaxNewSize=111m");
        assertThat(given("-Xmx11g").forImage(SERVER, true)).contains("-XX:MaxNewSize=512m");
        for (String young : List.of("-Xmn1g", "-XX:NewSize=1g", "-XX:NewRatio=2")) {
            assertThat(given("-Xmx4g", young).withDefaults(SERVER))
                    .noneMatch(option -> option.startsWith("-XX:MaxNewSize"));
        }
        assertThat(given("-Xmx4g", "-XX:MinHeapFreeRatio=50").withDefaults(SERVER))
                .filteredOn(option -> option.contains("FreeRatio"))
                .containsExactly("-XX:MinHeapFreeRatio=50");
        assertThat(given("-Xmx4g", "-XX:MaxHeapFreeRatio=10").withDefaults(SERVER))
                .filteredOn(option -> option.contains("FreeRatio"))
                .containsExactly("-XX:MinHeapFreeRatio=10", "-XX:MaxHeapFreeRatio=10");
    }

    @ParameterizedTest
    @CsvSource({
        "2, 24000, 2816",
        "2, 2000, 640",
        "2, 1000, 500",
        "8, 32000, 8000",
        "16, 128000, 22528",
        "16, 8000, 2000",
        "256, 1000000, 30720"
    })
    void theDefaultHeapFollowsProcessorsAndMemory(int processors, long memory, long heap) {
        assertThat(JvmOptions.defaultHeap(processors, memory)).isEqualTo(heap);
    }

    @ParameterizedTest
    @CsvSource({
        "-Xmx2g -XX:+UseParallelGC, -Xmn256m",
        "-Xmx4g -Xmx640M, -XX:MaxNewSize=80m",
        "-XX:MaxHeapSize=1073741824 -XX:+UseSerialGC, -Xmn128m",
        "-XX:MaxRAM=512m -XX:MaxRAMPercentage=60.0, -XX:MaxNewSize=38m"
    })
    void everyHeapGetsTheSameProportions(String heap, String young) {
        assertThat(given(heap.split(" ", -1)).withDefaults(SERVER)).contains(young);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xmx2g", "-Xms1g", "-XX:MaxRAMPercentage=70"})
    void aHeapReplacesOnlyTheHeap(String heap) {
        JvmOptions options = given(heap);
        assertThat(options.withDefaults(SERVER))
                .contains(LATE)
                .noneMatch(option -> option.matches("-Xmx.*m"))
                .endsWith(heap);
        assertThat(options.areBoundToThisJvm()).isFalse();
        assertThat(options.nameACache()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"})
    void optionsInVariablesCountAndAreNotRepeated(String variable) {
        List<String> inherited =
                JvmOptions.inherited(Map.of(variable, " \"-XX:+UseG1GC\"  -Dsecret='a b'"));
        assertThat(inherited).containsExactly("-XX:+UseG1GC", "-Dsecret=a b");
        assertThat(new JvmOptions(List.of(), inherited).withDefaults(SERVER))
                .contains(LATE)
                .noneMatch(option -> option.matches(".*(GC|secret.*|Xmn.*)"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"query", "help", "-health", "--version", "-config.verify=true"})
    void briefRunsDoWithoutTheOptimizingCompiler(String argument) {
        assertThat(given().withDefaults(List.of(argument)))
                .contains("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .doesNotContain(PARALLEL, LATE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-javaagent:agent.jar",
                "-agentlib:jdwp=transport=dt_socket,server=y",
                "-Dcom.sun.management.jmxremote.port=9999",
                "-XX:StartFlightRecording",
                "-XX:AOTCacheOutput=own.aot"
            })
    void someOptionsCannotBeGivenToASecondJvm(String option) {
        assertThat(given(option).areBoundToThisJvm()).isTrue();
    }

    @Test
    void theImageDiffersOnlyInTheHeapOfALimitedContainer() {
        assertThat(given().forImage(SERVER, false)).isEqualTo(given().withDefaults(SERVER));
        assertThat(given().forImage(SERVER, true))
                .isEqualTo(given("-XX:MaxRAMPercentage=60").withDefaults(SERVER));
        assertThat(given("-XX:MaxRAMPercentage=70").forImage(SERVER, true))
                .doesNotContain("-XX:MaxRAMPercentage=60");
    }

    @Test
    void theDemoIsAServerWithoutTheOptimizingCompiler() {
        List<String> demo = List.of("demo");
        assertThat(given().withDefaults(demo))
                .contains("-XX:TieredStopAtLevel=1")
                .doesNotContain(LATE);
        JvmOptions options = given("-XX:TieredStopAtLevel=4");
        assertThat(options.withDefaults(demo)).isEqualTo(options.withDefaults(SERVER));
        assertThat(options.forImage(demo, true)).isEqualTo(options.forImage(SERVER, true));
    }

    @Test
    void commandsInTheImageFitBesideAServer() {
        JvmOptions server = given("-Xmx9g");
        assertThat(server.forImage(List.of("-health"), true))
                .contains("-Xmx256m")
                .doesNotContain("-Xmx9g");
        assertThat(server.forImage(List.of("blocks", "list"), true))
                .contains("-XX:MaxRAMPercentage=25")
                .doesNotContain("-Xmx9g");
    }
}
