package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Options of the JVM: those that people choose, wherever they do, win over the defaults. */
final class JvmOptionsTest {

    private static List<String> options(
            List<String> given, Map<String, String> environment, String... arguments) {
        return JvmOptions.of(given, List.of(arguments), environment);
    }

    @Test
    void defaults() {
        assertThat(options(List.of(), Map.of()))
                .containsExactly(
                        "-Xmx640m",
                        "-XX:+UseParallelGC",
                        "-Xmn80m",
                        "-XX:-UseAdaptiveSizePolicy",
                        "-XX:SurvivorRatio=6",
                        "-XX:MaxTenuringThreshold=1",
                        "-Dtempo.heap.soft=true",
                        "-XX:Tier4InvocationThreshold=15000",
                        "-XX:Tier4MinInvocationThreshold=2000",
                        "-XX:Tier4CompileThreshold=40000",
                        "-XX:Tier4BackEdgeThreshold=120000",
                        "-XX:InlineSmallCode=1000",
                        "-XX:FreqInlineSize=100",
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow");
        assertThat(options(List.of(), Map.of(), "query", "tags"))
                .contains("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-XX:TieredStopAtLevel=1",
                "-XX:Tier4LoadFeedback=1",
                "-XX:-TieredCompilation"
            })
    void aChosenCompilerIsLeftAlone(String compiler) {
        assertThat(chosen("JAVA_TOOL_OPTIONS", compiler, "-target=all"))
                .noneMatch(option -> option.startsWith("-XX:Tier"));
    }

    @Test
    void theHeapOfASmallMachineIsHalfOfIt() {
        assertThat(JvmOptions.heapMegabytes(6L << 30)).isEqualTo(640);
        assertThat(JvmOptions.heapMegabytes(256 << 20)).isEqualTo(512);
    }

    @Test
    void systemPropertiesDoNotSayHowAJvmRuns() {
        List<String> ofTheJvm =
                List.of("-Xss1m", "-Dcom.sun.management.jmxremote.port=9010", "-javaagent:a.jar");
        List<String> all = new ArrayList<>(ofTheJvm);
        all.addAll(List.of("-Dfile.encoding=UTF-8", "-Djavax.net.ssl.trustStore=/etc/ca.p12"));
        assertThat(JvmOptions.withoutProperties(all)).isEqualTo(ofTheJvm);
    }

    /** This JVM has options: those of the test runner. */
    @Test
    void whatSomebodyHasSetUpIsLeftAlone() {
        assertThat(JvmOptions.areChosen(Map.of())).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", ""})
    void aChosenCollectorIsTheOnlyOne(String variable) {
        for (String collector : List.of("-XX:+UseG1GC", "-XX:+UseZGC", "-XX:+UseSerialGC")) {
            for (String command : List.of("query", "-target=all")) {
                assertThat(chosen(variable, "-Dx=y  " + collector + " -Xss1m", command))
                        .noneMatch(o -> o.matches("-XX:\\+Use.*GC") && !o.equals(collector))
                        .contains("-Xmx640m");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "JAVA_TOOL_OPTIONS, -Xmx3g",
        "JDK_JAVA_OPTIONS, -XX:MaxRAMPercentage=70",
        "JAVA_TOOL_OPTIONS, '-XX:MaxHeapSize=3g'",
        "JAVA_TOOL_OPTIONS, '\"-Xms3g\"'",
        "'', -Xmx3g",
    })
    void aChosenHeapIsNotReplaced(String variable, String heap) {
        assertThat(chosen(variable, heap, "-target=all"))
                .doesNotContain("-Xmx640m")
                .contains("-XX:+UseParallelGC");
    }

    private static List<String> chosen(String variable, String options, String command) {
        return variable.isEmpty()
                ? options(List.of(options.split(" +")), Map.of(), command)
                : options(List.of(), Map.of(variable, options), command);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xmx4g", "-XX:+UseG1GC", "-Xmn300m", "-XX:NewRatio=1"})
    void generationsAreLeftToWhoChoosesAnythingOfTheHeap(String option) {
        assertThat(options(List.of(), Map.of("JAVA_TOOL_OPTIONS", option)))
                .noneMatch(ours -> ours.matches("-Xmn.*|.*(Survivor|Adaptive|Tenuring|soft).*"));
    }
}
