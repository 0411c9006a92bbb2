package planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A patch that plants a bug, and the test that must notice it. docs/internals/planted-bugs.md
 * describes the file.
 *
 * @param test {@code package.Class#method}
 * @param inVerify whether the test must be part of {@code ./build verify}
 * @param sources the files that the patch changes, relative to the project's folder
 */
record Bug(Path patch, String test, boolean inVerify, List<Path> sources) {

    static final String SUFFIX = ".patch";

    static Bug read(Path patch) throws IOException, CheckFailedException {
        List<String> lines = Files.readAllLines(patch);
        List<String> header = lines.stream().takeWhile(line -> !line.startsWith("--- ")).toList();
        List<String> tests = valuesAfter("Test: ", header);
        List<String> suites = valuesAfter("Suite: ", header);
        List<String> sources = valuesAfter("+++ b/", lines);
        if (valuesAfter("Bug: ", header).size() != 1) {
            throw new CheckFailedException("the header needs one line \"Bug: DESCRIPTION\"");
        }
        if (tests.size() != 1 || !tests.getFirst().matches("[\\w.$]+#\\w+")) {
            throw new CheckFailedException(
                    "the header needs one line \"Test: package.Class#method\", but has " + tests);
        }
        if (!suites.equals(List.of("verify")) && !suites.equals(List.of("any"))) {
            throw new CheckFailedException(
                    "the header needs one line \"Suite: verify\" or \"Suite: any\", but has "
                            + suites);
        }
        if (sources.isEmpty()
                || !sources.stream().allMatch(file -> file.matches(".+/src/main/java/.+\\.java"))) {
            throw new CheckFailedException(
                    "the patch must change only Java files in src/main/java, but changes "
                            + sources);
        }
        return new Bug(
                patch,
                tests.getFirst(),
                suites.contains("verify"),
                sources.stream().map(Path::of).toList());
    }

    private static List<String> valuesAfter(String prefix, List<String> lines) {
        return lines.stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()).strip())
                .toList();
    }
}
