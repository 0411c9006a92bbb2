package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

@EnabledOnOs(architectures = {"amd64", "aarch64"})
final class ImageNativeLibrariesTest {

    @TempDir private Path folder;

    private ImageNativeLibraries libraries;

    /** A jar with the names of the real dependencies' files, whose layouts may change. */
    @BeforeEach
    void makeJar() throws IOException {
        Path jar = folder.resolve("tempo.jar");
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            for (String dependency :
                    System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                if (dependency.matches(
                        ".*(zstd-jni|snappy-java|lz4-java|native-epoll)[^/]*\\.jar")) {
                    addLibraryNames(dependency, out);
                }
            }
        }
        libraries = new ImageNativeLibraries(jar);
    }

    private static void addLibraryNames(String dependency, ZipOutputStream out) throws IOException {
        try (ZipFile zip = new ZipFile(dependency)) {
            for (String name : zip.stream().map(ZipEntry::getName).toList()) {
                if (name.endsWith(".so")) {
                    out.putNextEntry(new ZipEntry(name));
                    out.write(1);
                }
            }
        }
    }

    @Test
    void eachLibraryIsUnpackedForThisProcessor() throws IOException {
        libraries.unpack();

        Path unpacked = folder.resolve("native");
        assertThat(unpacked.toFile().list())
                .hasSize(4)
                .contains("libsnappyjava.so", "liblz4-java.so")
                .anyMatch(name -> name.startsWith("libnetty_transport_native_epoll_"));
        assertThat(libraries.options(List.of()))
                .contains("-Dorg.xerial.snappy.lib.path=" + unpacked)
                .anyMatch(option -> option.startsWith("-DZstdNativePath=" + unpacked))
                .anyMatch(option -> option.startsWith("-Djava.library.path=" + unpacked));
        assertThat(libraries.options(List.of("-Djava.library.path=/own")))
                .noneMatch(option -> option.startsWith("-Djava.library.path"));
    }

    @Test
    void missingLibrariesAndThoseOfAnotherJarAreNotUsed() throws IOException {
        assertThat(libraries.options(List.of())).isEmpty();
        libraries.unpack();
        Files.writeString(folder.resolve("native/libsnappyjava.so"), "another version");
        assertThat(libraries.options(List.of())).isEmpty();
    }
}
