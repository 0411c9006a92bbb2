package planted;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

/**
 * Tests the tests: plants each bug in turn, and checks that its test fails. The arguments name the
 * bugs; without any, all are planted. It runs in the project's folder, after a build.
 *
 * <p>A patch is applied to copies of its sources, whose classes go to the front of the test's class
 * path. The project's sources and classes stay as they are.
 */
final class PlantedBugs {

    private static final Path BUGS = Path.of("tests/planted/bugs");
    private static final Path ONE_TEST = Path.of("tests/planted/OneTest.java");
    private static final Path WORK = Path.of("target/planted-bugs").toAbsolutePath();

    private static final Duration TEST_TIMEOUT = Duration.ofMinutes(30);
    private static final int MAX_REASON_LENGTH = 160;

    /** The outcomes without a bug. Several bugs may name one test, which then runs only once. */
    private final Map<String, Outcome> baselines = new HashMap<>();

    private enum Status {
        PASSED,
        FAILED,
        INVALID
    }

    private record Outcome(Status status, String reason, Path log) {}

    private PlantedBugs() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        List<String> known = knownBugs();
        List<String> names = arguments.length == 0 ? known : List.of(arguments);
        for (String name : names) {
            if (!known.contains(name)) {
                System.err.printf(
                        "%s has no bug \"%s\". It has:%n  %s%n",
                        BUGS, name, String.join("\n  ", known));
                System.exit(2);
            }
        }
        Runtime.getRuntime().addShutdownHook(new Thread(PlantedBugs::endChildProcesses));
        PlantedBugs bugs = new PlantedBugs();
        int caught = 0;
        for (String name : names) {
            try {
                System.out.printf("caught  %s: %s%n", name, bugs.check(name));
                caught++;
            } catch (CheckFailedException e) {
                System.out.printf("ERROR   %s: %s%n", name, e.getMessage());
            }
        }
        System.out.printf("The tests caught %d of %d planted bugs.%n", caught, names.size());
        System.exit(caught > 0 && caught == names.size() ? 0 : 1);
    }

    /** Another kind of file in the folder is reported by {@link #check}, and not skipped. */
    private static List<String> knownBugs() throws IOException {
        try (Stream<Path> files = Files.list(BUGS)) {
            return files.map(file -> file.getFileName().toString().replace(Bug.SUFFIX, ""))
                    .filter(name -> !name.startsWith("."))
                    .sorted()
                    .toList();
        }
    }

    /** Returns the beginning of the failure with which the test has caught a bug. */
    private String check(String name)
            throws IOException, InterruptedException, CheckFailedException {
        Path patch = BUGS.resolve(name + Bug.SUFFIX);
        if (!Files.isRegularFile(patch)) {
            throw new CheckFailedException("the name of a bug's file must end in " + Bug.SUFFIX);
        }
        Bug bug = Bug.read(patch);
        MavenModule module = MavenModule.ofTest(bug.test());
        Path folder = emptyFolder(WORK.resolve(name));
        Path planted = plant(bug, folder);
        Path runner = folder.resolve("runner");
        compile(List.of(ONE_TEST), module.classPath(), runner);

        String key = bug.test() + bug.inVerify();
        if (!baselines.containsKey(key)) {
            baselines.put(key, run(bug, module, List.of(runner), folder.resolve("without-bug")));
        }
        require(Status.PASSED, baselines.get(key), "the test also fails without the bug");
        Outcome outcome = run(bug, module, List.of(planted, runner), folder.resolve("with-bug"));
        require(Status.FAILED, outcome, "the bug survives " + bug.test());
        String reason = outcome.reason().replaceAll("\\s+", " ");
        return reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH));
    }

    private static void require(Status expected, Outcome outcome, String otherwise)
            throws CheckFailedException {
        if (outcome.status() != expected) {
            String problem = outcome.status() == Status.INVALID ? outcome.reason() : otherwise;
            throw new CheckFailedException("%s; see %s".formatted(problem, outcome.log()));
        }
    }

    /** Returns a folder with the classes of the patched sources. */
    private static Path plant(Bug bug, Path folder)
            throws IOException, InterruptedException, CheckFailedException {
        Path sources = folder.resolve("sources");
        List<Path> copies = new ArrayList<>();
        Set<String> classPath = new LinkedHashSet<>();
        for (Path source : bug.sources()) {
            if (!Files.exists(source)) {
                throw new CheckFailedException(
                        "the patch no longer applies: %s does not exist".formatted(source));
            }
            Files.createDirectories(sources.resolve(source).getParent());
            copies.add(Files.copy(source, sources.resolve(source)));
            classPath.add(MavenModule.ofSource(source).classPath());
        }
        ProcessBuilder apply =
                new ProcessBuilder("git", "apply", bug.patch().toAbsolutePath().toString())
                        .directory(sources.toFile())
                        .redirectErrorStream(true);
        // Git must not find the project's repository, or it would take the paths from its top.
        apply.environment().keySet().removeIf(variable -> variable.startsWith("GIT_"));
        apply.environment().put("GIT_CEILING_DIRECTORIES", folder.toString());
        Process git = apply.start();
        String output = new String(git.getInputStream().readAllBytes(), UTF_8);
        if (git.waitFor() != 0) {
            throw new CheckFailedException("the patch no longer applies:\n" + output.strip());
        }
        Path classes = folder.resolve("classes");
        compile(copies, String.join(File.pathSeparator, classPath), classes);
        return classes;
    }

    private static void compile(List<Path> sources, String classPath, Path classes)
            throws CheckFailedException {
        List<String> arguments =
                new ArrayList<>(List.of("-g", "-parameters", "-proc:none", "-implicit:none"));
        arguments.addAll(List.of("-cp", classPath, "-d", classes.toString()));
        sources.forEach(source -> arguments.add(source.toString()));
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        int status =
                ToolProvider.getSystemJavaCompiler()
                        .run(null, output, output, arguments.toArray(String[]::new));
        if (status != 0) {
            throw new CheckFailedException(
                    "the sources do not compile:\n" + output.toString(UTF_8).strip());
        }
    }

    /** Runs a bug's test in a new JVM, with some folders before the module's class path. */
    private static Outcome run(Bug bug, MavenModule module, List<Path> classes, Path folder)
            throws IOException, InterruptedException, CheckFailedException {
        Path log = Files.createDirectory(folder).resolve("test.log");
        Path outcome = folder.resolve("outcome.txt");
        List<String> classPath = new ArrayList<>(classes.stream().map(Path::toString).toList());
        classPath.add(module.classPath());
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(module.jvmOptions(folder));
        // The model test would spend minutes on shortening a failure that is expected.
        command.add("-Dmodel.shorten=false");
        command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath)));
        command.addAll(List.of("planted.OneTest", bug.test(), String.valueOf(bug.inVerify())));
        command.add(outcome.toString());
        ProcessBuilder jvm =
                new ProcessBuilder(command)
                        .directory(module.folder().toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile());
        jvm.environment().putAll(MavenModule.environment());
        if (!jvm.start().waitFor(TEST_TIMEOUT)) {
            endChildProcesses();
            String reason = "the test did not end in " + TEST_TIMEOUT.toMinutes() + " minutes";
            return new Outcome(Status.INVALID, reason, log);
        }
        if (!Files.exists(outcome)) {
            return new Outcome(Status.INVALID, "the test's JVM ended without a result", log);
        }
        String[] words = Files.readString(outcome).split(" ", 2);
        return new Outcome(Status.valueOf(words[0]), words.length > 1 ? words[1] : "", log);
    }

    private static void endChildProcesses() {
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    }

    private static Path emptyFolder(Path folder) throws IOException {
        if (Files.exists(folder)) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
        return Files.createDirectories(folder);
    }
}
