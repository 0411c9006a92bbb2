package io.tempo.app.process;

import com.linecorp.armeria.server.Server;

import io.tempo.core.config.Config;
import io.tempo.core.config.Target;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.server.BuildInfo;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A target that runs: every component in one process, or one of them. Thread-safe.
 *
 * <p>Closing stops in the order of the data's way: what takes in first, then what answers.
 */
public final class TempoProcess implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TempoProcess.class);

    private final Shell shell;
    private final Composition composition;
    private final long beganNanos;

    private TempoProcess(Shell shell, Composition composition, long beganNanos) {
        this.shell = shell;
        this.composition = composition;
        this.beganNanos = beganNanos;
    }

    /**
     * Finds what of a configuration, and of the files that it names, keeps its target from
     * starting: without starting it, and without asking other machines.
     *
     * @return what is likely a mistake
     * @throws ConfigException with every problem and its place
     */
    public static List<ConfigProblem> check(LoadedConfig loaded) {
        return ConfigurationCheck.run(loaded);
    }

    /** What {@link #dataLocation} would say of a configuration, without the limits of tenants. */
    public static Optional<String> dataLocation(LoadedConfig loaded) {
        Config config = loaded.config();
        var limits = config.overrides().defaults().compaction();
        var retention = TenantSettings.retention(config, limits, false, loaded.zeroConfig());
        return Optional.of(StorageNotice.of(config, "the bucket", retention))
                .filter(_ -> config.target() == Target.ALL);
    }

    /**
     * Starts the configured target; returns when it listens. It is ready when {@code /ready} says
     * so.
     *
     * @throws StartException saying in one line why it cannot
     */
    public static TempoProcess start(LoadedConfig loaded) throws StartException {
        TempoProcess process = listen(loaded);
        process.started();
        return process;
    }

    /**
     * The same, but it is not ready, and says to nobody that it has started, until {@link #started}
     * is called.
     */
    public static TempoProcess listen(LoadedConfig loaded) throws StartException {
        long began = System.nanoTime();
        Composition composition = Composition.of(loaded.config().target());
        Shell shell = null;
        try {
            NativeLibraries.load(libraries(loaded.config()));
            shell = new Shell(loaded);
            OverridesModule.add(shell, loaded.effective().defaultLimits());
            composition.start(shell);
            return new TempoProcess(shell, composition, began);
        } catch (IOException | RuntimeException e) {
            if (shell != null) {
                shell.close();
            }
            throw StartException.of(loaded, e);
        }
    }

    private static Path libraries(Config config) {
        return config.liveStore().wal().path().toAbsolutePath().resolveSibling(".libraries");
    }

    /** Lets a monolithic server start again when its blocks have filled the disk. */
    public void keepLibraries() {
        if (shell.config().target() == Target.ALL) {
            NativeLibraries.keepCopy(libraries(shell.config()));
        }
    }

    /** Whoever starts the process can also stop it from now on: it may be ready. */
    public void started() {
        shell.started();
        String file = shell.config().server().addressesFile();
        try {
            if (!file.isEmpty()) {
                ListenAddresses.of(shell.config(), this).write(Path.of(file));
            }
        } catch (IOException e) {
            shell.endsWith("server", CompletableFuture.completedFuture(e.getMessage()));
        }
        log.info(
                "tempo {}, target {}, has started in {} ms",
                BuildInfo.current().version(),
                shell.config().target().text(),
                (System.nanoTime() - beganNanos) / 1_000_000);
    }

    /**
     * Makes queries and caches give way when the JVM's heap is nearly full.
     *
     * @param onStall runs when the JVM has spent a minute almost only in garbage collection
     */
    public void watchHeap(Runnable onStall) {
        GarbageCollectorCheck.warn();
        shell.memory().watchHeap(onStall);
    }

    /** The addresses that it listens on, one a line. */
    public List<String> addresses() {
        return ListenAddresses.of(shell.config(), this).lines(shell.config().target());
    }

    /** Where the process keeps its data, and for how long; empty for single components. */
    public Optional<String> dataLocation() {
        return composition.dataLocation(shell);
    }

    /** Completed with the reason, in one line, if a part fails for good: the process has to end. */
    public CompletableFuture<String> failure() {
        return shell.failure();
    }

    /** All HTTP and gRPC servers of the process, receivers included. */
    public List<Server> servers() {
        return shell.gate().servers();
    }

    /** The port of the HTTP API and of the pages for operators. */
    public int httpPort() {
        return shell.httpPort();
    }

    /** The port of gRPC between components, and of streamed queries. */
    public int grpcPort() {
        return shell.grpcPort();
    }

    /** The port of the OTLP/HTTP receiver; 0 if there is none. */
    public int otlpHttpPort() {
        return composition.intake().map(Intake::httpPort).orElse(0);
    }

    /** The port of the OTLP/gRPC receiver; 0 if there is none. */
    public int otlpGrpcPort() {
        return composition.intake().map(Intake::grpcPort).orElse(0);
    }

    @Override
    public void close() {
        shell.close();
    }
}
