import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Describes the libraries that are merged into {@code tempo.jar}:
 *
 * <ul>
 *   <li>{@code third-party/libraries.txt} lists them;
 *   <li>{@code third-party/ARTIFACT/} has the licence and notice files of each, which would
 *       otherwise overwrite each other;
 *   <li>{@code maven/GROUP/ARTIFACT/pom.properties} identifies each to vulnerability scanners.
 *       Libraries built with Gradle, such as Armeria, gRPC and Kafka, bring no such file.
 * </ul>
 *
 * <p>Arguments: Maven's local repository, the class path, the {@code META-INF} folder to write to.
 */
@SuppressWarnings("DefaultPackage") // run from its source file
final class ThirdParty {

    private static final Pattern NOTICE =
            Pattern.compile(
                    "(?i)(META-INF/)?[^/]*(LICENSE|NOTICE|DEPENDENCIES)[^/.]*(\\.txt|\\.md)?");

    private ThirdParty() {}

    public static void main(String[] args) throws IOException {
        Path repository = Path.of(args[0]).toRealPath();
        Path output = Path.of(args[2]);
        // An earlier build may have had other versions.
        delete(output.resolve("maven"));
        delete(output.resolve("third-party"));
        Set<String> libraries = new TreeSet<>();
        for (String entry : args[1].split(File.pathSeparator, -1)) {
            Path jar = Path.of(entry).toRealPath();
            if (jar.startsWith(repository) && Files.isRegularFile(jar)) {
                libraries.add(describe(jar, repository.relativize(jar), output));
            }
        }
        Files.write(withFolder(output.resolve("third-party/libraries.txt")), libraries);
    }

    /**
     * Writes the files of one library, and returns its coordinates.
     *
     * @param location in the repository: {@code GROUP/ARTIFACT/VERSION/FILE}
     */
    private static String describe(Path jar, Path location, Path output) throws IOException {
        int depth = location.getNameCount();
        String group = location.subpath(0, depth - 3).toString().replace(File.separatorChar, '.');
        String artifact = location.getName(depth - 3).toString();
        String version = location.getName(depth - 2).toString();
        String properties = "maven/%s/%s/pom.properties".formatted(group, artifact);
        try (ZipFile library = new ZipFile(jar.toFile())) {
            if (library.getEntry("META-INF/" + properties) == null) {
                Files.write(
                        withFolder(output.resolve(properties)),
                        List.of(
                                "groupId=" + group,
                                "artifactId=" + artifact,
                                "version=" + version));
            }
            for (ZipEntry entry : Collections.list(library.entries())) {
                if (NOTICE.matcher(entry.getName()).matches()) {
                    String name = entry.getName().replace("META-INF/", "");
                    Path copy = output.resolve("third-party").resolve(artifact).resolve(name);
                    try (InputStream text = library.getInputStream(entry)) {
                        Files.write(withFolder(copy), text.readAllBytes());
                    }
                }
            }
        }
        return String.join(":", group, artifact, version);
    }

    /** Creates the folder of a file, and returns the file. */
    private static Path withFolder(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        return file;
    }

    private static void delete(Path folder) throws IOException {
        if (Files.exists(folder)) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
