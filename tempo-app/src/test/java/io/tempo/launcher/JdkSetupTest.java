package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.sun.net.httpserver.HttpServer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** The README's commands, with a local download server, and scripts in place of Java and Maven. */
@EnabledOnOs({OS.LINUX, OS.MAC})
final class JdkSetupTest {

    @TempDir private Path folder;

    private final Map<String, String> environment = new HashMap<>();
    private final AtomicInteger downloads = new AtomicInteger();
    private volatile byte[] archive;
    private HttpServer mirror;

    @BeforeEach
    void setUpAMachineWithoutJava() throws Exception {
        for (String name :
                List.of(
                        "tempo",
                        "build",
                        ".ci/find-jdk",
                        ".ci/install-jdk",
                        ".ci/test-summary",
                        ".ci/source-checksum")) {
            script(name, Files.readString(Path.of("..", name)));
        }
        script("bin/javac", "exit 127");
        script("bin/mvn", "echo '[INFO] Building model [1/2]'; echo \"mvn $* on $JAVA_HOME\"");
        environment.put("PATH", folder.resolve("bin") + ":/usr/bin:/bin");
        environment.put("HOME", folder.resolve("my home").toString());
        environment.put("TEMPO_JDK_FOLDERS", folder.resolve("jvm").toString());

        jdk("temurin", 25);
        run(0, "tar -czf jdk.tar.gz temurin");
        archive = Files.readAllBytes(folder.resolve("jdk.tar.gz"));
        Files.writeString(
                folder.resolve(".ci/jdk.sha256"),
                Files.readString(Path.of("../.ci/jdk.sha256"))
                        .replaceAll(
                                "[0-9a-f]{64}", Hashing.sha256().hashBytes(archive).toString()));
        mirror = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
        mirror.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        downloads.incrementAndGet();
                        exchange.sendResponseHeaders(archive.length == 0 ? 404 : 200, 0);
                        exchange.getResponseBody().write(archive);
                    }
                });
        mirror.start();
        environment.put("TEMPO_JDK_MIRROR", "http://localhost:" + mirror.getAddress().getPort());
    }

    @AfterEach
    void stopMirror() {
        mirror.stop(0);
    }

    @Test
    void bothCommandsShareOneDownload() throws Exception {
        assertThat(run(0, "./tempo demo"))
                .contains("Downloading Temurin", "model [1/2]")
                .containsPattern("java 25 -jar .*tempo.jar demo");
        assertThat(run(0, "./build verify")).containsPattern("mvn verify .*on .*/.jdks/temurin-25");
        assertThat(downloads).hasValue(1);
    }

    @Test
    void bothCommandsFollowSymbolicLinks() throws Exception {
        jdk("jvm/25", 25);
        run(0, "mkdir 'my links' && ln -s ../tempo ../build 'my links'");
        run(0, "mkdir far && ln -s '../my links' far/linked && ln -s \"$PWD\"/far/linked/* bin");
        assertThat(run(0, "tempo demo"))
                .contains("-jar " + folder.toRealPath().resolve("tempo-app/target/tempo.jar"));
        assertThat(run(0, "build verify")).contains("mvn verify");
    }

    @Test
    void java17IsNotEnough() throws Exception {
        environment.put("JAVA_HOME", jdk("jvm/17", 17));
        assertThat(run(0, "./build verify")).containsPattern("mvn verify .*on .*/.jdks/temurin-25");
    }

    @Test
    void anOlderMavenIsReplacedByTheWrapper() throws Exception {
        jdk("jvm/25", 25);
        script("mvnw", "echo \"wrapper $*\"");
        script("bin/mvn", "echo 'Apache Maven 3.9.11'");
        assertThat(run(0, "./build verify")).contains("Maven 3.10 is not", "wrapper verify");
        script("bin/mvn", "echo 'Apache Maven 3.10.3'");
        assertThat(run(0, "./build verify")).doesNotContain("wrapper");
    }

    @Test
    void takesTheOldestSufficientJdkUnlessOneIsNamed() throws Exception {
        String newer = jdk("jvm/a", 26);
        String older = jdk("jvm/b", 25);
        assertThat(run(0, "./build verify")).contains("on " + older);
        environment.put("JAVA_HOME", newer);
        assertThat(run(0, "./build verify")).contains("on " + newer);
        assertThat(downloads).hasValue(0);
    }

    @Test
    void aForbiddenDownloadGivesTheInstallCommand() throws Exception {
        environment.put("TEMPO_JDK_DOWNLOAD", "false");
        assertThat(run(1, "./tempo demo")).contains("forbids a download", "apt install");
        assertThat(downloads).hasValue(0);
    }

    @Test
    void aBadDownloadLeavesNothing() throws Exception {
        archive = new byte[] {1};
        assertThat(run(1, "./build verify")).contains("checksum", "apt install");
        archive = new byte[0];
        assertThat(run(1, "./build verify")).contains("the download failed", "apt install");
        assertThat(folder.resolve("my home/.jdks")).isEmptyDirectory();
    }

    @Test
    void aFailedBuildShowsItsOutputAndStartsNothing() throws Exception {
        jdk("jvm/25", 25);
        script("bin/mvn", "echo 'cannot find symbol'; exit 1");
        assertThat(run(1, "./tempo demo")).contains("cannot find symbol").doesNotContain("java 25");
    }

    @Test
    void theJarIsRebuiltIfAndOnlyIfASourceHasChanged() throws Exception {
        jdk("jvm/25", 25);
        // The date keeps the test independent of the file system's resolution of time.
        script(
                "bin/mvn",
                "[ $1 = -v ] && exit; echo compiled; mkdir -p tempo-app/target; touch -t"
                        + " 209901010000 tempo-app/target/tempo.jar");
        String start = "touch -c -t 200001010000 tempo-app/target/tempo.jar; ./tempo demo";
        String source = "tempo-core/model/src/main/A.java";
        script(source, "one");
        assertThat(run(0, "./build verify")).contains("compiled");

        script("tempo-core/model/src/test/ATest.java", "one");
        script("tempo-core/model/src/main/.A.java.swp", "one");
        assertThat(run(0, "touch " + source + "; " + start)).doesNotContain("compiled");

        script(source, "two");
        assertThat(run(0, "touch -t 199901010000 " + source + "; " + start)).contains("compiled");
        assertThat(run(0, start)).doesNotContain("compiled");
        assertThat(run(0, "rm " + source + "; " + start)).contains("compiled");
    }

    @ParameterizedTest
    @ValueSource(strings = {"./tempo demo", "./build verify"})
    void aJarThatComesOutTheSameIsNotBuiltAgain(String command) throws Exception {
        jdk("jvm/25", 25);
        script("tempo-app/target/tempo.jar", "unchanged");
        script("tempo-app/target/tempo.sources", "of other sources");
        run(0, "touch -t 200001010000 tempo-app/target/tempo.jar");

        assertThat(run(0, command)).contains("model [1/2]");
        assertThat(run(0, "./tempo demo")).doesNotContain("model [1/2]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Server", "Query", "Other"})
    void verifyTestsEachGroupOfModulesOnceAndFailsIfOneFails(String group) throws Exception {
        jdk("jvm/25", 25);
        script(
                "bin/mvn",
                "case $* in -v | *skip%sTests*) ;; *) echo \"tested with $*\"; exit 1 ;; esac"
                        .formatted(group));

        assertThat(run(1, "./build -Pfull verify"))
                .containsOnlyOnce("tested with")
                .containsPattern("tested with .*-Pfull")
                .contains("BUILD FAILURE")
                .doesNotContain("SUCCESS");
    }

    @Test
    void aFailedTestShowsItsAssertionOutputSeedAndCommand() throws Exception {
        jdk("jvm/25", 25);
        Files.writeString(
                folder.resolve("report"),
                """
                <testsuite name="io.tempo.core.SumTest" time="0.1">
                  <testcase name="passes" classname="io.tempo.core.SumTest" time="0">
                    <system-err><![CDATA[noise]]></system-err>
                  </testcase>
                  <testcase name="adds(int)[2]" classname="io.tempo.core.SumTest" time="0">
                    <failure type="AssertionError"><![CDATA[AssertionError: expected 3
                \tat org.junit.Runner.run(Runner.java:1)
                \tat io.tempo.core.SumTest.adds(SumTest.java:9)
                ]]></failure>
                    <system-err><![CDATA[WARNING: overflow
                ]]></system-err>
                  </testcase>
                </testsuite>
                """);
        String reports = "tempo-core/model/target/surefire-reports";
        script(
                "bin/mvn",
                "[ $1 = -v ] && exit; echo '[INFO] Copying resources'; mkdir -p %s; cp report %<s/TEST-a.xml; touch -t 209901010000 %<s/*; exit 1"
                        .formatted(reports));

        assertThat(run(1, "./build verify -Dtest.seed=42"))
                .containsSubsequence(
                        "FAILED SumTest#adds, with seed 42",
                        "AssertionError: expected 3",
                        "SumTest.java:9",
                        "WARNING: overflow",
                        "./build -pl tempo-core/model -am test -Dtest='SumTest#adds'"
                                + " -Dtest.seed=42",
                        "1 passed, 1 failed, 0 skipped")
                .doesNotContain("noise", "Copying", "org.junit");
    }

    private String jdk(String home, int version) throws IOException {
        script(home + "/bin/java", "echo java " + version + " \"$@\"");
        script(home + "/bin/javac", "");
        Files.writeString(folder.resolve(home + "/release"), "JAVA_VERSION=\"" + version + ".0\"");
        return folder.resolve(home).toString();
    }

    private void script(String name, String text) throws IOException {
        Path file = folder.resolve(name);
        Files.createDirectories(file.getParent());
        assertThat(Files.writeString(file, text).toFile().setExecutable(true)).isTrue();
    }

    private String run(int exitCode, String command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", command).directory(folder.toFile());
        builder.redirectErrorStream(true).environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
