package io.tempo.core.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * The class path of a Kafka broker's JVM: the jars that {@code tests/servers/kafka} has copied, or
 * the test's class path if Maven has not packaged that module. The first broker that exits cleanly
 * leaves a class archive, which halves later start times.
 */
final class BrokerClasses {

    private static final String MODULE = "tests/servers/kafka/target";

    private final Path jars;
    private final Path archive;

    /** Where the broker that ends writes an archive. */
    private final Path recorded;

    /**
     * @param directory of one broker
     */
    BrokerClasses(Path directory) {
        Path module = Checkout.find(MODULE).orElse(Path.of(MODULE));
        jars = module.resolve("lib");
        archive = module.resolve("classes.jsa");
        recorded = directory.resolve("classes.jsa").toAbsolutePath();
    }

    /** Options of the JVM. */
    List<String> options() {
        if (!Files.isDirectory(jars)) {
            return List.of("-cp", ChildJvm.ownClassPath());
        }
        String option =
                isArchived()
                        ? "-XX:SharedArchiveFile=" + archive
                        : "-XX:ArchiveClassesAtExit=" + recorded;
        return List.of(option, "-cp", jars.resolve("*").toString());
    }

    /** Whether an archive exists; otherwise a broker should exit cleanly to write one. */
    boolean isArchived() {
        return !Files.isDirectory(jars) || Files.exists(archive);
    }

    /** Keeps the archive of a broker that has ended, for all that start later. */
    void keep() throws IOException {
        if (!isArchived() && Files.exists(recorded)) {
            // Others may read it at any moment, so it must appear atomically.
            Path copy = Files.createTempFile(archive.getParent(), "classes", ".part");
            Files.copy(recorded, copy, StandardCopyOption.REPLACE_EXISTING);
            Files.move(copy, archive, StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
