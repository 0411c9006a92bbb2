package mutation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Classes that one run of PIT mutates, and the tests that must notice it. Classes and tests have
 * their simple names, with as much of the package as makes them unique.
 *
 * @param testModule has further tests, and depends on those of {@code module}; by default the same
 * @param only the methods to mutate; empty for all
 * @param except the methods not to mutate
 */
record ClassGroup(
        Path module,
        Path testModule,
        List<String> classes,
        List<String> tests,
        List<String> only,
        List<String> except) {

    private static final Set<String> KEYS =
            Set.of("module", "test-module", "classes", "tests", "only", "except");

    /** Reads paragraphs of lines {@code key: word word}. A repeated key adds words. */
    static List<ClassGroup> read(Path file) throws IOException {
        List<ClassGroup> groups = new ArrayList<>();
        for (String paragraph : Files.readString(file).split("\\R{2,}", -1)) {
            Map<String, List<String>> words = new HashMap<>();
            KEYS.forEach(key -> words.put(key, new ArrayList<>()));
            List<String> lines = paragraph.lines().filter(line -> !line.startsWith("#")).toList();
            for (String line : lines) {
                String[] parts = line.split(": +", 2);
                if (parts.length < 2 || !KEYS.contains(parts[0])) {
                    throw new IOException(
                            "%s: expected 'KEY: WORDS' with a key of %s, but found: %s"
                                    .formatted(file, KEYS, line));
                }
                words.get(parts[0]).addAll(List.of(parts[1].strip().split(" +", -1)));
            }
            if (lines.isEmpty()) {
                continue;
            }
            if (words.get("module").size() != 1 || words.get("tests").isEmpty()) {
                throw new IOException(
                        "%s: the group of %s needs one module and at least one test"
                                .formatted(file, words.get("classes")));
            }
            words.get("test-module").addAll(words.get("module"));
            groups.add(
                    new ClassGroup(
                            Path.of(words.get("module").getFirst()),
                            Path.of(words.get("test-module").getFirst()),
                            words.get("classes"),
                            words.get("tests"),
                            words.get("only"),
                            words.get("except")));
        }
        return groups;
    }

    /**
     * Checks that the classes and methods exist. A renamed method of {@link #only} would otherwise
     * lose its mutants unnoticed.
     */
    void checkNames() throws IOException {
        StringBuilder text = new StringBuilder();
        for (String name : classes) {
            text.append(Files.readString(source(name)));
        }
        for (String method : Stream.concat(only.stream(), except.stream()).toList()) {
            if (text.indexOf(" " + method + "(") < 0) {
                throw new IOException("none of %s has a method %s".formatted(classes, method));
            }
        }
    }

    /** This group without its other classes. */
    ClassGroup limitedTo(List<String> names) {
        List<String> chosen = classes.stream().filter(names::contains).toList();
        return new ClassGroup(module, testModule, chosen, tests, only, except);
    }

    Path sources() {
        return module.resolve("src/main/java");
    }

    Path source(String name) throws IOException {
        return sources().resolve(find(sources(), name));
    }

    String qualifiedClass(String name) throws IOException {
        return qualified(find(sources(), name));
    }

    String qualifiedTest(String name) throws IOException {
        try {
            return qualified(find(module.resolve("src/test/java"), name));
        } catch (IOException notInModule) {
            return qualified(find(testModule.resolve("src/test/java"), name));
        }
    }

    private static String qualified(Path source) {
        return source.toString().replaceFirst("\\.java$", "").replaceAll("[/\\\\]", ".");
    }

    private static Path find(Path folder, String name) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            List<Path> found =
                    files.filter(file -> file.endsWith(name.replace('.', '/') + ".java")).toList();
            if (found.size() != 1) {
                throw new IOException(
                        "expected one class %s in %s, but found %s".formatted(name, folder, found));
            }
            return folder.relativize(found.getFirst());
        }
    }
}
