package io.tempo.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;

import javax.tools.ToolProvider;

/** The build finds an esbuild for each platform, in that platform's executable format. */
final class EsbuildPlatformsTest {

    private static Method unpack;

    @TempDir private Path folder;

    @BeforeAll
    static void compileTheBuildScript(@TempDir Path classes) throws Exception {
        String[] arguments = {"-proc:none", "-d", classes.toString(), "build/Bundle.java"};
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
        ClassLoader loader =
                new URLClassLoader(
                        new URL[] {classes.toUri().toURL()},
                        EsbuildPlatformsTest.class.getClassLoader());
        unpack =
                loader.loadClass("Bundle")
                        .getDeclaredMethod("unpackEsbuild", String.class, String.class, Path.class);
        unpack.setAccessible(true);
    }

    /** The machine codes are those of the ELF, Mach-O and PE specifications. */
    @ParameterizedTest
    @CsvSource({
        "Linux, amd64, ELF 3e",
        "Linux, aarch64, ELF b7",
        "Mac OS X, x86_64, Mach-O 1000007",
        "Mac OS X, aarch64, Mach-O 100000c",
        "Windows 11, amd64, PE 8664",
        "Windows Server 2025, aarch64, PE aa64",
    })
    void resolves(String os, String arch, String format) throws Exception {
        Path program = (Path) unpack.invoke(null, os, arch, folder);
        try (InputStream in = Files.newInputStream(program)) {
            assertThat(format(ByteBuffer.wrap(in.readNBytes(1024)))).isEqualTo(format);
        }
    }

    @Test
    void anotherPlatformIsToldWhatToDo() {
        assertThatThrownBy(() -> unpack.invoke(null, "FreeBSD", "amd64", folder))
                .cause()
                .hasMessageContainingAll("FreeBSD", "-Dui.esbuild=PATH");
    }

    private static String format(ByteBuffer header) {
        header.order(ByteOrder.LITTLE_ENDIAN);
        return switch (header.getInt(0)) {
            case 0x464c457f -> "ELF %x".formatted(header.getShort(18));
            case 0xfeedfacf -> "Mach-O %x".formatted(header.getInt(4));
            default -> "PE %x".formatted(header.getShort(header.getInt(0x3c) + 4));
        };
    }
}
