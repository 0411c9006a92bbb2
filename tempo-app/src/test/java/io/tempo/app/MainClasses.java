package io.tempo.app;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.Location;

/**
 * The classes of the product's modules without their tests, analysed once for the tests that need
 * them.
 */
public final class MainClasses {

    public static final JavaClasses ALL =
            new ClassFileImporter()
                    .withImportOption(MainClasses::isMain)
                    .withImportOption(location -> !location.contains("/io/tempo/benchmarks/"))
                    .importPackages("io.tempo");

    private MainClasses() {}

    /** Not tests, be they a folder of this module or another module's jar of them. */
    private static boolean isMain(Location location) {
        return !location.contains("/test-classes/") && !location.contains("-tests.jar");
    }
}
