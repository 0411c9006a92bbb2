package mutation;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Runs PIT's command line, which must be on this JVM's class path, on a compiled module. */
final class Pit {

    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final List<String> TEST_JVM_OPTIONS =
            List.of(
                    "-Xmx1g",
                    "-Xmn200m",
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "--enable-native-access=ALL-UNNAMED",
                    "--sun-misc-unsafe-memory-access=allow",
                    "-Duser.timezone=UTC",
                    "-Dio.netty.jfr.enabled=false",
                    "-Djava.util.logging.config.file=.mvn/test-logging.properties");

    private Pit() {}

    /**
     * Mutates the classes of a group, and returns the XML report.
     *
     * @param folder receives the reports and the log
     * @throws IOException if PIT fails, for example because a test fails without a mutant
     */
    static Path run(ClassGroup group, Path folder) throws IOException, InterruptedException {
        Files.createDirectories(folder);
        Path report = folder.resolve("mutations.xml");
        Files.deleteIfExists(report);
        Path log = folder.resolve("pit.log");
        Process pit =
                new ProcessBuilder(command(group, folder))
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        if (pit.waitFor() != 0 || !Files.exists(report)) {
            throw new IOException("PIT failed for " + group.classes() + "; see " + log);
        }
        return report;
    }

    private static List<String> command(ClassGroup group, Path folder) throws IOException {
        List<String> classes = new ArrayList<>();
        for (String name : group.classes()) {
            String qualified = group.qualifiedClass(name);
            classes.addAll(List.of(qualified, qualified + "$*"));
        }
        List<String> tests = new ArrayList<>();
        for (String name : group.tests()) {
            tests.add(group.qualifiedTest(name));
        }
        Path classPath = Files.write(folder.resolve("classpath"), classPath(group.testModule()));
        return List.of(
                JAVA,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                "org.pitest.mutationtest.commandline.MutationCoverageReport",
                "--classPathFile=" + classPath,
                "--includeLaunchClasspath=false",
                // One JVM for all mutants of a large class fills its heap, and blames any of them.
                "--mutationUnitSize=50",
                "--mutableCodePaths=" + group.module().resolve("target/classes").toAbsolutePath(),
                "--sourceDirs=" + group.sources(),
                "--targetClasses=" + String.join(",", classes),
                "--excludedMethods=" + excludedMethods(group),
                "--targetTests=" + String.join(",", tests),
                "--excludedGroups=slow,full",
                "--mutators=REMOVE_CONDITIONALS",
                "--avoidCallsTo=org.slf4j,io.micrometer",
                // Long enough that a busy machine causes no timeout.
                "--timeoutConst=60000",
                "--timeoutFactor=3",
                "--jvmArgs=" + String.join(",", TEST_JVM_OPTIONS),
                "--outputFormats=XML,HTML",
                "--reportDir=" + folder);
    }

    /** PIT reads a pattern that begins with a tilde as a regular expression, except for any +. */
    private static String excludedMethods(ClassGroup group) {
        String excluded = "~" + withLambdas(group.except());
        return group.only().isEmpty()
                ? excluded
                : excluded + ",~(?!" + withLambdas(group.only()) + "$).*";
    }

    private static String withLambdas(List<String> methods) {
        return "(lambda\\$)?(" + String.join("|", methods) + ")(\\$\\d*)?";
    }

    private static List<String> classPath(Path module) throws IOException {
        Path target = module.resolve("target").toAbsolutePath();
        String libraries = Files.readString(target.resolve("classpath")).strip();
        return Stream.concat(
                        Stream.of("test-classes", "classes")
                                .map(target::resolve)
                                .map(Path::toString),
                        // Without its engine, properties do not run, and each test starts sooner.
                        Stream.of(libraries.split(File.pathSeparator, -1))
                                .filter(library -> !library.contains("jqwik-engine")))
                .toList();
    }
}
