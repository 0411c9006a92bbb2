package io.tempo.app;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import org.junit.jupiter.api.Test;

/** The arrows between packages, as {@code docs/architecture.md} draws them. */
class ArchitectureTest {

    private static final String DISTRIBUTOR = "io.tempo.distributor..";
    private static final String LIVE_STORE = "io.tempo.livestore..";
    private static final String QUERIER = "io.tempo.querier..";
    private static final String BLOCK_BUILDER = "io.tempo.blockbuilder..";
    private static final String METRICS_GENERATOR = "io.tempo.metricsgen..";
    private static final String BACKEND = "io.tempo.backend..";

    /** Components know core and themselves, core knows none of them, only the app knows all. */
    @Test
    void componentsDoNotKnowEachOther() {
        layeredArchitecture()
                .consideringOnlyDependenciesInAnyPackage("io.tempo..")
                .withOptionalLayers(true)
                .layer("core")
                .definedBy("io.tempo.core..")
                .layer("distributor")
                .definedBy(DISTRIBUTOR)
                .layer("live-store")
                .definedBy(LIVE_STORE)
                .layer("querier")
                .definedBy(QUERIER)
                .layer("block-builder")
                .definedBy(BLOCK_BUILDER)
                .layer("metrics-generator")
                .definedBy(METRICS_GENERATOR)
                .layer("backend")
                .definedBy(BACKEND)
                .layer("app")
                .definedBy("io.tempo.app..", "io.tempo.launcher..")
                .whereLayer("core")
                .mayNotAccessAnyLayer()
                .whereLayer("distributor")
                .mayOnlyBeAccessedByLayers("app")
                .whereLayer("live-store")
                .mayOnlyBeAccessedByLayers("app")
                .whereLayer("querier")
                .mayOnlyBeAccessedByLayers("app")
                .whereLayer("block-builder")
                .mayOnlyBeAccessedByLayers("app")
                .whereLayer("metrics-generator")
                .mayOnlyBeAccessedByLayers("app")
                .whereLayer("backend")
                .mayOnlyBeAccessedByLayers("app")
                .whereLayer("app")
                .mayNotBeAccessedByAnyLayer()
                .check(MainClasses.ALL);
    }

    @Test
    void corePackagesHaveNoCycles() {
        slices().matching("io.tempo.core.(**)").should().beFreeOfCycles()
                .check(MainClasses.ALL);
    }

    /** The nouns need nothing else. */
    @Test
    void modelIsAtTheBottom() {
        classes()
                .that()
                .resideInAPackage("io.tempo.core.model")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage("io.tempo.core.model", "java.."))
                .check(MainClasses.ALL);
    }

    /** The file layer knows nothing of spans and traces. */
    @Test
    void parquetIsAFileLayer() {
        noClasses()
                .that()
                .resideInAPackage("io.tempo.core.parquet..")
                .should()
                .dependOnClassesThat(
                        resideInAPackage("io.tempo..")
                                .and(
                                        not(
                                                resideInAnyPackage(
                                                        "io.tempo.core.parquet..",
                                                        "io.tempo.core.columns",
                                                        "io.tempo.core.model"))))
                .check(MainClasses.ALL);
    }

    /** The launcher runs on Java 17 and without the jar's other classes. */
    @Test
    void launcherStandsAlone() {
        classes()
                .that()
                .resideInAPackage("io.tempo.launcher..")
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage("io.tempo.launcher..", "java.."))
                .check(MainClasses.ALL);
    }

    @Test
    void noHadoop() {
        noClasses().should().dependOnClassesThat().resideInAPackage("org.apache.hadoop..")
                .check(MainClasses.ALL);
    }
}
