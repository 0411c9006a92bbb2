package mutation;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Removes each condition of the listed classes in turn, and fails if the tests miss one that is not
 * an accepted survivor. The arguments name classes of the list, separated by commas; without any,
 * all are mutated. It runs in the project's folder, after the modules are compiled.
 */
final class MutationTests {

    private static final Path CLASSES = Path.of("tests/mutation/classes.txt");
    private static final Path ACCEPTED = Path.of("tests/mutation/accepted-survivors.txt");
    private static final Path REPORTS = Path.of("target/mutation");

    private MutationTests() {}

    public static void main(String[] arguments) throws InterruptedException {
        List<String> names =
                Stream.of(String.join(",", arguments).split(",", -1))
                        .filter(name -> !name.isEmpty())
                        .toList();
        try {
            System.exit(run(groups(names), new AcceptedSurvivors(ACCEPTED)) ? 0 : 1);
        } catch (IOException e) {
            System.out.println("The mutation tests could not run: " + e);
            System.exit(2);
        }
    }

    private static List<ClassGroup> groups(List<String> names) throws IOException {
        List<ClassGroup> groups = ClassGroup.read(CLASSES);
        for (ClassGroup group : groups) {
            group.checkNames();
        }
        if (names.isEmpty()) {
            return groups;
        }
        List<String> unknown = new ArrayList<>(names);
        groups.forEach(group -> unknown.removeAll(group.classes()));
        if (!unknown.isEmpty()) {
            throw new IOException(CLASSES + " does not list " + String.join(", ", unknown));
        }
        return groups.stream()
                .map(group -> group.limitedTo(names))
                .filter(group -> !group.classes().isEmpty())
                .toList();
    }

    private static boolean run(List<ClassGroup> groups, AcceptedSurvivors accepted)
            throws IOException, InterruptedException {
        List<String> failed = new ArrayList<>();
        for (ClassGroup group : groups) {
            Path report = Pit.run(group, REPORTS.resolve(group.classes().getFirst()));
            for (String name : group.classes()) {
                if (!check(name, Mutant.read(report, group, name), accepted)) {
                    failed.add(name);
                }
            }
        }
        if (!failed.isEmpty()) {
            System.out.printf(
                    "Failed: %s. Write a test for each new survivor or, if it is harmless, add it"
                            + " to %s.%n",
                    String.join(", ", failed), ACCEPTED);
        }
        return failed.isEmpty();
    }

    /** Prints the result of a class, and returns whether it passes. */
    private static boolean check(String name, List<Mutant> mutants, AcceptedSurvivors accepted) {
        if (mutants.isEmpty()) {
            System.out.printf("%s has no mutants; check its methods in %s%n", name, CLASSES);
            return false;
        }
        List<Mutant> survivors = mutants.stream().filter(mutant -> !mutant.isKilled()).toList();
        List<Mutant> gained = survivors.stream().filter(m -> !accepted.contains(m)).toList();
        System.out.printf(
                "%s: %d of %d mutants killed, %d accepted, %d new%n",
                name,
                mutants.size() - survivors.size(),
                mutants.size(),
                survivors.size() - gained.size(),
                gained.size());
        for (Mutant mutant : gained) {
            System.out.printf(
                    "  %s in line %d: %s of %s%n",
                    mutant.status(), mutant.line(), mutant.change(), mutant.place());
        }
        for (String entry : accepted.unused(name, survivors)) {
            System.out.println("  accepted, but no longer a survivor: " + entry);
        }
        return gained.isEmpty();
    }
}
