package io.tempo.app;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.stream.Collectors.toCollection;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.scan.ReadWindow;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The arrows between packages, as {@code docs/internals/modules.md} lists them. */
class ArchitectureTest {

    private static final String DISTRIBUTOR = "io.tempo.distributor..";
    private static final String LIVE_STORE = "io.tempo.livestore..";
    private static final String QUERIER = "io.tempo.querier..";
    private static final String BLOCK_BUILDER = "io.tempo.blockbuilder..";
    private static final String METRICS_GENERATOR = "io.tempo.metricsgen..";
    private static final String BACKEND = "io.tempo.backend..";

    /** A line that is not blank, a comment or an import. */
    private static final Pattern CODE = Pattern.compile("^\\s*+(?!//|/\\*|\\*(\\s|/|$)|import\\s)\\S");

    private static final Pattern STARTS_THREAD =
            Pattern.compile(
                    "java\\.lang\\.Thread\\.(<init>|of(Platform|Virtual)|startVirtualThread)|java\\.util\\.Timer\\.<init>"
                            + "|java\\.util\\.concurrent\\.(Executors\\.new|\\w*ThreadPoolExecutor\\.<init>|ForkJoinPool\\."
                            + "|CompletableFuture\\.((run|supply)Async|delayedExecutor))"
                            // These run on the common pool.
                            + "|java\\.util\\.concurrent\\.Complet\\w+\\.\\w+Async\\((?!.*Executor)"
                            + "|java\\.util\\.[\\w.]+\\.parallel(Stream)?\\(");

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

    /** The modules in {@code tempo-core}. Maven allows more: whatever a dependency depends on. */
    @Test
    void coreModulesKnowOnlyThoseBelowThem() {
        moduleMayUse("model");
        moduleMayUse("load", "model");
        moduleMayUse("traceql", "model");
        moduleMayUse("storage", "model");
        moduleMayUse("index", "model", "traceql", "storage");
        moduleMayUse("facts", "model", "traceql", "storage", "index");
        moduleMayUse("config", "model");
        moduleMayUse("runtime", "model", "storage", "config");
        moduleMayUse("kafka", "model", "storage", "config", "runtime");
        moduleMayUse("peers", "model", "storage", "config", "runtime");
        moduleMayUse("cloud", "model", "storage", "config", "runtime");
    }

    @Test
    void onlyTheAppKnowsTheClouds() {
        noClasses()
                .that(not(inModule("cloud")))
                .and()
                .resideOutsideOfPackage("io.tempo.app..")
                .should()
                .dependOnClassesThat(inModule("cloud"))
                .check(MainClasses.ALL);
    }

    private static void moduleMayUse(String module, String... allowed) {
        DescribedPredicate<JavaClass> known =
                Stream.of(allowed)
                        .map(ArchitectureTest::inModule)
                        .reduce(inModule(module), (some, more) -> some.or(more));
        noClasses()
                .that(inModule(module))
                .should()
                .dependOnClassesThat(resideInAPackage("io.tempo..").and(not(known)))
                .check(MainClasses.ALL);
    }

    private static DescribedPredicate<JavaClass> inModule(String module) {
        return inModule("core", module);
    }

    /** Classes of a module, from its folder of classes or its jar. */
    private static DescribedPredicate<JavaClass> inModule(String parent, String module) {
        Pattern location = Pattern.compile("/tempo-" + parent + "[/-]" + module + "/");
        return DescribedPredicate.describe(
                "are in tempo-" + parent + "/" + module,
                type ->
                        type.getBaseComponentType()
                                .getSource()
                                .filter(source -> location.matcher(source.getUri().toString()).find())
                                .isPresent());
    }

    @Test
    void corePackagesHaveNoCycles() {
        slices().matching("io.tempo.core.(**)").should().beFreeOfCycles()
                .check(MainClasses.ALL);
    }

    /**
     * The API and gRPC are above the frontend; the frontend and queriers share only jobs and their
     * queries.
     */
    @Test
    void querierHasLayers() {
        mayUse("querier.job", "querier");
        mayUse("querier.index", "querier", "querier.job");
        mayUse("querier.sources", "querier", "querier.job", "querier.plan");
        // The planner cannot run jobs, since it knows neither the frontend nor a querier.
        mayUse("querier.plan", "querier", "querier.job");
        mayUse("querier.frontend.index", "querier", "querier.job", "querier.plan");
        mayUse("querier.frontend.split", "querier", "querier.job", "querier.frontend.index");
        mayUse("querier.frontend", "querier", "querier.job", "querier.index", "querier.sources", "querier.plan", "querier.frontend..");
        mayUse("querier", "querier", "querier.job", "querier.index");
        mayUse("querier.remote", "querier", "querier", "querier.frontend..", "querier.sources", "querier.job");
        mayUse("querier.facts", "querier", "querier.facts.join", "querier.facts.scan");
        mayUse("querier.facts.plan", "querier", "querier.job", "querier.plan", "querier.facts", "querier.facts.join", "querier.facts.scan");
        slices().matching("io.tempo.querier.(**)").should().beFreeOfCycles().check(MainClasses.ALL);
    }

    /** Whoever studies a TraceQL query need not read the diagnosis, which plugs in through {@code QueryPlugin}. */
    @Test
    void engineAndIndexDoNotDependOnTheDiagnosis() {
        noClasses()
                .that(inModule("index").or(inModule("querier", "engine")))
                .and()
                // The generated messages between processes, some of which carry the diagnosis's tasks.
                .resideOutsideOfPackage("io.tempo.core.jobs")
                .should()
                .dependOnClassesThat(
                        inModule("facts")
                                .or(inModule("querier", "diagnosis"))
                                .or(nameMatching("io\\.tempo\\.core\\.jobs\\.RowsMessages.*")))
                .check(MainClasses.ALL);
    }

    /** Redaction uses retention, and both use the state that the scheduler stores. */
    @Test
    void backendPackagesHaveNoCycles() {
        slices().matching("io.tempo.backend.(**)").should().beFreeOfCycles().check(MainClasses.ALL);
    }

    /** The schema is below the records, and the loader above them. */
    @Test
    void configurationHasLayers() {
        mayUse("core.config.schema", "core.config");
        mayUse("core.config", "core.config", "core.config.schema");
    }

    /** Block lists and leases are built on object stores, and do not know each other. */
    @Test
    void storageHasLayers() {
        mayUse("core.storage", "core.storage");
        mayUse("core.storage.blocks", "core.storage", "core.storage", "core.storage.blocks..", "core.storage.pins");
        mayUse("core.storage.pins", "core.storage", "core.storage");
        mayUse("core.storage.lease", "core.storage", "core.storage");
    }

    @Test
    void traceQlKnowsNeitherItsUsersNorStorage() {
        noClasses()
                .that()
                .resideInAPackage("io.tempo.core.traceql..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.tempo.core.search..",
                        "io.tempo.core.config..",
                        "io.tempo.core.block..",
                        "io.tempo.core.storage..")
                .check(MainClasses.ALL);
    }

    /** Raise a budget only with a reason in the commit message, and lower it when code goes. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            benchmarks, 6689
            tempo-app, 17613
            tempo-backend, 9430
            tempo-blockbuilder, 2192
            tempo-core/cloud, 3583
            tempo-core/config, 6140
            tempo-core/facts, 4917
            tempo-core/index, 9506
            tempo-core/kafka, 5696
            tempo-core/load, 946
            tempo-core/model, 11885
            tempo-core/peers, 1922
            tempo-core/runtime, 5751
            tempo-core/storage, 22837
            tempo-core/traceql, 22851
            tempo-distributor, 6453
            tempo-junit, 1086
            tempo-livestore, 8074
            tempo-metricsgen, 7524
            tempo-querier/api, 8425
            tempo-querier/diagnosis, 24111
            tempo-querier/engine, 13672
            tempo-ui, 18677
            """)
    void aModuleStaysWithinItsLinesOfCode(String module, long budget) throws IOException {
        long lines = 0;
        try (Stream<Path> files = Files.walk(Path.of("..", module, "src", "main"))) {
            for (Path file : files.filter(one -> one.toString().matches(".*\\.(java|tsx?)")).toList()) {
                lines += Files.readString(file).lines().filter(CODE.asPredicate()).count();
            }
        }
        assertThat(lines).as("lines of code in " + module).isBetween(budget / 2, budget);
    }

    /** Of the packages in and below {@code family}, one uses only itself and the allowed ones. */
    private static void mayUse(String name, String family, String... allowed) {
        String[] packages =
                Stream.concat(Stream.of(name), Stream.of(allowed))
                        .map(one -> "io.tempo." + one)
                        .toArray(String[]::new);
        noClasses()
                .that()
                .resideInAPackage("io.tempo." + name)
                .should()
                .dependOnClassesThat(
                        resideInAPackage("io.tempo." + family + "..")
                                .and(not(resideInAnyPackage(packages))))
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
                                                        "io.tempo.core.regex",
                                                        "io.tempo.core.tasks",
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
                .onlyDependOnClassesThat(
                        resideInAnyPackage("io.tempo.launcher..", "java..", "com.sun.management"))
                .check(MainClasses.ALL);
    }

    /** A scheduled executor ends a task silently at its first exception. */
    @Test
    void periodicWorkRunsInAPeriodicTask() {
        noClasses()
                .should()
                .callMethodWhere(target(nameMatching("schedule(WithFixedDelay|AtFixedRate)")))
                .check(MainClasses.ALL);
    }

    /**
     * The model test replaces the threads that store, move or delete spans. Before you add a class
     * here, use a PeriodicTask if you can. If its thread does such work on its own, rather than for
     * a request that waits for it, redirect it in {@code ThreadInterceptors}.
     */
    @Test
    void onlyKnownClassesStartThreads() {
        Set<String> starters =
                MainClasses.ALL.stream()
                        .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                        .filter(call -> STARTS_THREAD.matcher(call.getTarget().getFullName()).lookingAt())
                        .map(call -> call.getOriginOwner().getName().replaceAll(".*\\.|\\$.*", ""))
                        .collect(toCollection(TreeSet::new));

        String known =
                """
                AzureConnection BackendWorker BucketHostResolver BucketOutput BucketProbe CatalogCache
                ClockRollbackDetector Concurrently ConfigurationCheck
                CredentialSource DemoTraffic DistributorGroup Fetcher TraceFileConversionApi Forwarder
                Forwarders FrontendPullers GrpcReceiver HostLookup IncidentAlerts IndexReads
                IngestThreads JobPuller JwtVerifier KafkaBacklog KafkaConnection KafkaLiveStore
                KafkaReceiver Launcher LiveStoreServer LoadGenerator LocalWorkers LogWriteScheduling
                MetricsGenerator OtlpExporter PeerLink ReplicaModule PeerServer
                PeriodicTask ChunkedResponseWriter PushBatcher QueryApi QueueSender RedactionApi SelfRecreatingClient ScrapeResponse
                Server ServerTraceFetcher SpanLogThread GeneratorFeedingSink TaskQueue TemporaryFolder TraceRouter
                UdpReceiver ReadWatchdog
                """;
        assertThat(starters).containsExactlyInAnyOrder(known.strip().split("\\s+"));
    }

    /**
     * Before 25.0.5.1, the JDK's decoder corrupts the heap on malformed text (CVE-2026-114938). Only
     * the operator's own keys may reach it.
     */
    @Test
    void base64FromTheNetworkAvoidsTheDecoderOfTheJdk() {
        noClasses()
                .that(not(nameMatching(".*\\.AzureConnection")))
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.util.Base64$Decoder")
                .check(MainClasses.ALL);
    }

    /** A report gets counts that are combined and marked, however the traces were sampled. */
    @Test
    void reportsDoNotAskHowTracesAreSampled() {
        noClasses()
                .that()
                .resideInAPackage("io.tempo.querier.diagnosis..")
                .and()
                .resideOutsideOfPackage("io.tempo.querier.diagnosis.traces")
                .should()
                .callMethodWhere(
                        target(owner(assignableTo(FilteredTraces.class)))
                                .and(target(nameMatching("isExact|readPlan"))))
                .orShould()
                .callMethodWhere(
                        target(owner(assignableTo(FactPlan.class)))
                                .and(target(nameMatching("sample.*|coverage|join|isSmall"))))
                .orShould()
                .callMethodWhere(
                        target(owner(assignableTo(ReadWindow.class)))
                                .and(target(nameMatching("content|onlyErrors|skipsSuccesses"))))
                .orShould()
                .callMethodWhere(target(nameMatching("limitTo|sampledShare")))
                .check(MainClasses.ALL);
    }

    @Test
    void noHadoop() {
        noClasses().should().dependOnClassesThat().resideInAPackage("org.apache.hadoop..")
                .check(MainClasses.ALL);
    }
}
