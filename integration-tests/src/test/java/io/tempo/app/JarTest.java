package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tempo.core.testing.ChildJvm;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.StringEntry;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** The jar that people start, for which the build leaves out parts of libraries. */
class JarTest {

    /** Where the build of tempo-app puts it. */
    private static final Path JAR = Path.of("../tempo-app/target/tempo.jar");

    /** What it is made of, and the libraries of tests. */
    private static final Path CLASS_PATH = Path.of("../tempo-app/target/classpath");

    private static final String SUFFIX = ".class";

    private final Deque<String> next = new ArrayDeque<>();
    private final Set<String> used = new HashSet<>();

    @BeforeEach
    void isBuilt() {
        assumeTrue(Files.exists(JAR), "the jar is not built yet");
    }

    @Test
    void hasEveryClassThatIsUsed() throws IOException {
        Set<String> missing = new TreeSet<>();
        try (ZipFile jar = new ZipFile(JAR.toFile())) {
            Set<String> known = classes(jar);
            known.stream().filter(name -> name.startsWith("io/tempo/")).forEach(this::use);
            known.addAll(classesOfLibraries());
            while (!next.isEmpty()) {
                String name = next.pop();
                ZipEntry entry = jar.getEntry(name + SUFFIX);
                if (entry == null) {
                    missing.add(name);
                    continue;
                }
                Stream.concat(references(jar, entry), providers(jar, name))
                        .map(reference -> reference.replace('.', '/'))
                        .filter(known::contains)
                        .forEach(this::use);
            }
        }
        assertThat(used).hasSizeGreaterThan(10_000);
        assertThat(missing).as("classes that are used and not in the jar").isEmpty();
    }

    @Test
    void takesSpansAndFindsThemWithoutAWarning(@TempDir Path folder) throws Exception {
        try (ChildTempo tempo =
                ChildTempo.start(
                        folder,
                        arguments ->
                                ChildJvm.of(Main.class, arguments).classPath(JAR.toString()))) {
            Load load = new Load(1);
            load.send(tempo.client());
            load.check(tempo.client().search("{}"), load.acknowledged());
            assertThat(tempo.terminate()).as(tempo.output()).isZero();
            assertThat(tempo.output()).doesNotContain("level=warn", "level=error", "WARNING");
        }
    }

    private void use(String name) {
        if (used.add(name)) {
            next.push(name);
        }
    }

    private static Set<String> classesOfLibraries() throws IOException {
        Set<String> classes = new HashSet<>();
        for (String path : Files.readString(CLASS_PATH).split(File.pathSeparator, -1)) {
            if (path.endsWith(".jar")) {
                try (ZipFile library = new ZipFile(path)) {
                    classes.addAll(classes(library));
                }
            }
        }
        return classes;
    }

    private static Set<String> classes(ZipFile jar) {
        return jar.stream()
                .map(ZipEntry::getName)
                .filter(name -> name.endsWith(SUFFIX) && !name.endsWith("module-info.class"))
                .map(name -> name.substring(0, name.length() - SUFFIX.length()))
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Classes that a class names, and all its texts, by which some are loaded. */
    private static Stream<String> references(ZipFile jar, ZipEntry entry) throws IOException {
        List<String> names = new ArrayList<>();
        for (PoolEntry constant : ClassFile.of().parse(bytes(jar, entry)).constantPool()) {
            switch (constant) {
                case ClassEntry type -> names.add(elementType(type.asInternalName()));
                case StringEntry text -> names.add(text.stringValue());
                default -> {}
            }
        }
        return names.stream();
    }

    private static String elementType(String name) {
        return name.endsWith(";") ? name.substring(name.indexOf('L') + 1, name.length() - 1) : name;
    }

    /** Classes that are found by an interface. */
    private static Stream<String> providers(ZipFile jar, String name) throws IOException {
        ZipEntry services = jar.getEntry("META-INF/services/" + name.replace('/', '.'));
        return services == null
                ? Stream.empty()
                : new String(bytes(jar, services), StandardCharsets.UTF_8)
                        .lines()
                        .map(line -> line.replaceFirst("#.*", "").strip());
    }

    private static byte[] bytes(ZipFile jar, ZipEntry entry) throws IOException {
        try (InputStream in = jar.getInputStream(entry)) {
            return in.readAllBytes();
        }
    }
}
