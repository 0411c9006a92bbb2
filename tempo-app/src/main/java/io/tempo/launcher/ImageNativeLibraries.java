package io.tempo.launcher;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The jar's native libraries for Linux, unpacked into the folder {@code native} beside it when the
 * image is built. Otherwise each is unpacked when it is loaded, which needs a folder that is both
 * writable and executable, and a hardened container has none.
 */
public final class ImageNativeLibraries {

    private static final String ZSTD = "libzstd-jni";
    private static final String LIBRARY_PATH = "-Djava.library.path=";

    private final Path jar;
    private final Path folder;

    ImageNativeLibraries(Path jar) {
        this.jar = jar;
        this.folder = jar.resolveSibling("native");
    }

    /** Unpacks the libraries. {@code docker/Dockerfile} calls this. */
    public static void main(String[] args) throws IOException, URISyntaxException {
        new ImageNativeLibraries(Launcher.jar()).unpack();
    }

    void unpack() throws IOException {
        Files.createDirectories(folder);
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry library : libraries(zip)) {
                try (InputStream in = zip.getInputStream(library)) {
                    Files.copy(in, fileOf(library), StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }
    }

    /**
     * Returns the JVM options that load the unpacked libraries; none if they are missing or from
     * another jar.
     *
     * @param inherited the user's JVM options from environment variables, which the command line
     *     would override
     */
    List<String> options(List<String> inherited) {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        List<String> options = new ArrayList<>();
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry library : libraries(zip)) {
                Path file = fileOf(library);
                if (Files.size(file) != library.getSize()) {
                    return List.of();
                }
                if (file.getFileName().toString().startsWith(ZSTD)) {
                    options.add("-DZstdNativePath=" + file);
                }
            }
        } catch (IOException missing) {
            return List.of();
        }
        options.add("-Dorg.xerial.snappy.lib.path=" + folder);
        // For LZ4 and Netty, which also work without their libraries.
        if (inherited.stream().noneMatch(option -> option.startsWith(LIBRARY_PATH))) {
            options.add(
                    LIBRARY_PATH
                            + folder
                            + File.pathSeparator
                            + System.getProperty("java.library.path"));
        }
        return List.copyOf(options);
    }

    /**
     * Returns the jar's libraries for this CPU architecture, which each library spells differently.
     */
    private static List<? extends ZipEntry> libraries(ZipFile zip) {
        String arch = System.getProperty("os.arch");
        String spellings =
                switch (arch) {
                    case "amd64" -> "amd64|x86_64";
                    case "aarch64" -> "aarch64|aarch_64";
                    default -> Pattern.quote(arch);
                };
        Pattern library =
                Pattern.compile(
                        "(.*/)?[Ll]inux/(ARCH)/[^/]+\\.so|META-INF/native/[^/]+_(ARCH)\\.so"
                                .replace("ARCH", spellings));
        return zip.stream()
                .filter(entry -> entry.getName().endsWith(".so"))
                .filter(entry -> library.matcher(entry.getName()).matches())
                .toList();
    }

    private Path fileOf(ZipEntry library) {
        return folder.resolve(library.getName().substring(library.getName().lastIndexOf('/') + 1));
    }
}
