package io.tempo.ui;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** The modules of the web UI import each other without cycles, also lazily and for types. */
final class ImportsTest {

    private static final Path SOURCES = Path.of("src/main/ui");
    private static final Pattern IMPORT =
            Pattern.compile("(?:from |import |import\\()'(\\.[\\w./]*/\\w+)'");

    private final Set<Path> checked = new HashSet<>();

    @Test
    void importsHaveNoCycles() throws IOException {
        for (String entry : List.of("main.tsx", "core.ts", "trace/worker.ts")) {
            check(SOURCES.resolve(entry), new ArrayList<>());
        }
        assertThat(checked).contains(SOURCES.resolve("views/trace/Waterfall.tsx"));
    }

    private void check(Path module, List<Path> importers) throws IOException {
        assertThat(importers).as("a chain of imports").doesNotContain(module);
        if (!checked.add(module)) {
            return;
        }
        importers.add(module);
        for (MatchResult found : IMPORT.matcher(Files.readString(module)).results().toList()) {
            Path plain = module.resolveSibling(found.group(1) + ".ts").normalize();
            check(Files.exists(plain) ? plain : Path.of(plain + "x"), importers);
        }
        importers.removeLast();
    }
}
