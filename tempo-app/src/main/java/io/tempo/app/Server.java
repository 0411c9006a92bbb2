package io.tempo.app;

import io.tempo.app.process.StartException;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.LogFormat;
import io.tempo.core.config.Target;
import io.tempo.core.config.loader.LoadedConfig;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs a target until the process is told to end. */
final class Server {

    private static final Logger log = LoggerFactory.getLogger(Server.class);

    /** The exit code of {@code -XX:+ExitOnOutOfMemoryError}. */
    private static final int OUT_OF_MEMORY = 3;

    /** Work that runs beside the server. */
    interface Companion {

        Companion NONE = new Companion() {};

        default void started(TempoProcess process) {}

        /** Whether the data outlasts the process. */
        default boolean keepsData() {
            return true;
        }

        default void stopping() {}

        /** Also called if the start has failed. */
        default void stopped() {}
    }

    private Server() {}

    /**
     * Starts, and runs until a part fails; gives the exit code. The process stops when the JVM
     * ends, be it for that or because of a signal.
     */
    static int run(LoadedConfig loaded, Companion companion) {
        Thread.setDefaultUncaughtExceptionHandler(Server::uncaught);
        RelativePathNotice.describe(loaded).forEach(log::info);
        TempoProcess process;
        try {
            process = TempoProcess.listen(loaded);
        } catch (StartException e) {
            companion.stopped();
            // As -config.verify says it.
            String prefix = e.isOfConfiguration() ? "" : "error running tempo: ";
            System.err.println(prefix + e.getMessage());
            return 1;
        }
        Runtime.getRuntime()
                .addShutdownHook(
                        Thread.ofPlatform().name("shutdown").unstarted(() -> stop(process, companion)));
        StopSignals.exitWithSuccess();
        process.watchHeap(Server::stalled);
        HealthFile.ofImage().ifPresent(file -> file.write(HealthTarget.of(loaded.config(), process)));
        process.started();
        // A collector of JSON logs reads standard output too, and expects no plain lines.
        boolean json = loaded.config().server().logFormat() == LogFormat.JSON;
        Consumer<String> print = json ? log::info : System.out::println;
        process.addresses().forEach(print);
        howToOpen(loaded).ifPresent(print);
        process.dataLocation().filter(_ -> companion.keepsData()).ifPresent(print);
        printChangedDefaults(loaded, print);
        process.keepLibraries();
        companion.started(process);
        process.failure().join();
        return 1;
    }

    /** Empty unless the API is on localhost by default. */
    static Optional<String> howToOpen(LoadedConfig loaded) {
        if (!loaded.config().server().httpListenAddress().equals("localhost")
                || loaded.positions().containsKey("server.http_listen_address")) {
            return Optional.empty();
        }
        return Optional.of(
                "only this machine can look at traces; for others, start with"
                        + " -server.http-listen-address=0.0.0.0 and -auth.tokens-file=FILE");
    }

    /** A first file changes more than its keys. Components always have one. */
    static void printChangedDefaults(LoadedConfig loaded, Consumer<String> print) {
        List<String> changed = loaded.defaultsChangedByFile();
        if (!changed.isEmpty() && loaded.config().target() == Target.ALL) {
            print.accept("with a configuration file, these keys have other defaults than without:");
            changed.forEach(line -> print.accept("  " + line));
        }
    }

    /**
     * The policy for running out of memory: a request, query or merge catches the error and is
     * retried. Anywhere else the error has ended a thread that the server needs, so the process
     * exits, to be restarted from its write-ahead log or from Kafka.
     */
    private static void uncaught(Thread thread, Throwable failure) {
        try {
            log.error("thread {} failed", thread.getName(), failure);
        } finally {
            if (failure instanceof OutOfMemoryError) {
                // Not exit(): an orderly stop needs memory, and may wait for this thread.
                Runtime.getRuntime().halt(OUT_OF_MEMORY);
            }
        }
    }

    /** A new process serves better, and finds all acknowledged spans in its log or in Kafka. */
    private static void stalled() {
        try {
            log.error("Garbage collection has taken over 90% of the last minute, exiting. Raise -Xmx");
        } finally {
            Runtime.getRuntime().halt(OUT_OF_MEMORY);
        }
    }

    private static void stop(TempoProcess process, Companion companion) {
        Optional<String> failure = Optional.ofNullable(process.failure().getNow(null));
        log.info("stopping");
        companion.stopping();
        process.close();
        companion.stopped();
        log.info("stopped");
        failure.ifPresent(reason -> System.err.println("error running tempo: " + reason));
        if (failure.isEmpty() && process.failure().isDone()) {
            // Spans remain. Only a halt can change the exit code that the signal has set.
            Runtime.getRuntime().halt(1);
        }
    }
}
