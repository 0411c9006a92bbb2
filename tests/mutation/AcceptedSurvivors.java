package mutation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The mutants that no test needs to kill. The file has a {@linkplain Mutant#place place} on one
 * line, followed by indented lines of {@linkplain Mutant#change changes} with their reason.
 */
final class AcceptedSurvivors {

    private static final Pattern CHANGES =
            Pattern.compile(" +((?: \\d+-(?:if|else)(?:-timeout)?)+): \\S.*");

    private record Entry(String place, String change) {
        static Entry of(Mutant mutant) {
            return new Entry(mutant.place(), mutant.change());
        }
    }

    private final Set<Entry> entries = new LinkedHashSet<>();

    AcceptedSurvivors(Path file) throws IOException {
        String place = null;
        for (String line : Files.readAllLines(file)) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            Matcher changes = CHANGES.matcher(line);
            if (!line.startsWith(" ")) {
                place = line;
            } else if (place != null && changes.matches()) {
                for (String change : changes.group(1).strip().split(" ", -1)) {
                    entries.add(new Entry(place, change));
                }
            } else {
                throw new IOException(
                        "%s: expected a line such as '    1-if 2-else: REASON' after a place, but found: %s"
                                .formatted(file, line));
            }
        }
    }

    boolean contains(Mutant mutant) {
        return entries.contains(Entry.of(mutant));
    }

    /** Describes the entries of a class that match none of its survivors. */
    List<String> unused(String name, List<Mutant> survivors) {
        List<Entry> used = survivors.stream().map(Entry::of).toList();
        return entries.stream()
                .filter(entry -> entry.place().startsWith(name + ".") && !used.contains(entry))
                .map(entry -> entry.change() + " of " + entry.place())
                .toList();
    }
}
