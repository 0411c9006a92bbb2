package io.tempo.launcher;

import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;

/** Looks for a Java of at least some version where the usual installers put it. */
final class JavaFinder {

    /** Folders of Java homes. {@code $NAME} at the beginning is an environment variable. */
    private static final List<String> PARENTS =
            List.of(
                    "/usr/lib/jvm",
                    "/usr/lib64/jvm",
                    "/usr/java",
                    "/opt",
                    "/opt/java",
                    "/usr/local/lib/jvm",
                    "/Library/Java/JavaVirtualMachines",
                    "$HOME/Library/Java/JavaVirtualMachines",
                    "$HOME/.sdkman/candidates/java",
                    "/opt/homebrew/opt/openjdk/libexec",
                    "/usr/local/opt/openjdk/libexec",
                    "$HOME/.gradle/jdks",
                    "$HOME/.jbang/cache/jdks",
                    "$HOME/.asdf/installs/java",
                    "$HOME/.local/share/mise/installs/java",
                    "$HOME/.jdks",
                    "$USERPROFILE/.jdks",
                    "$ProgramFiles/Java",
                    "$ProgramFiles/Eclipse Adoptium",
                    "$ProgramFiles/Microsoft",
                    "$ProgramFiles/Amazon Corretto",
                    "$ProgramFiles/Zulu",
                    "$ProgramFiles/BellSoft");

    private JavaFinder() {}

    /** The home that the environment names, or else that of the oldest sufficient version. */
    static Optional<Path> find(int required, Map<String, String> environment) {
        // Windows has "Path" for "PATH".
        Map<String, String> variables = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        variables.putAll(environment);
        for (String variable : List.of("TEMPO_JAVA_HOME", "JAVA_HOME")) {
            String home = variables.get(variable);
            if (home != null && version(Path.of(home)) >= required) {
                return Optional.of(Path.of(home));
            }
        }
        Path best = null;
        for (Path home : homes(variables)) {
            int version = version(home);
            if (version >= required && (best == null || version < version(best))) {
                best = home;
            }
        }
        return Optional.ofNullable(best);
    }

    /** The {@code java} program of a home. */
    static Path program(Path home) {
        return programIn(home.resolve("bin"));
    }

    private static Path programIn(Path folder) {
        Path windows = folder.resolve("java.exe");
        return Files.exists(windows) ? windows : folder.resolve("java");
    }

    private static List<Path> homes(Map<String, String> environment) {
        List<Path> homes = new ArrayList<>();
        for (String parent : PARENTS) {
            int slash = parent.indexOf('/');
            String root = slash == 0 ? "" : environment.get(parent.substring(1, slash));
            if (root == null) {
                continue;
            }
            try (DirectoryStream<Path> children =
                    Files.newDirectoryStream(Path.of(root + parent.substring(slash)))) {
                for (Path child : children) {
                    homes.add(child);
                    homes.add(child.resolve("Contents/Home"));
                }
            } catch (IOException | InvalidPathException unusable) {
                // A folder that cannot be listed holds no Java for this user.
            }
        }
        for (String entry : environment.getOrDefault("PATH", "").split(File.pathSeparator)) {
            try {
                Path java = programIn(Path.of(entry));
                if (Files.isExecutable(java)) {
                    homes.add(java.toRealPath().getParent().getParent());
                }
            } catch (IOException | RuntimeException unusable) {
                // Not a path: the next entry may be.
            }
        }
        return homes;
    }

    /**
     * The feature version that the {@code release} file of a Java home names; 0 if this is none.
     */
    static int version(Path home) {
        Path release = home.resolve("release");
        if (!Files.isExecutable(program(home)) || !Files.isRegularFile(release)) {
            return 0;
        }
        Properties properties = new Properties();
        try (var in = Files.newBufferedReader(release)) {
            properties.load(in);
            String version = properties.getProperty("JAVA_VERSION", "").replace("\"", "");
            return version.isEmpty() ? 0 : Runtime.Version.parse(version).feature();
        } catch (IOException | IllegalArgumentException e) {
            return 0;
        }
    }
}
