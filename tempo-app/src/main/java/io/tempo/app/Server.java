package io.tempo.app;

import io.tempo.app.process.StartException;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.loader.LoadedConfig;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;

/** Runs a target until the process is told to end. */
final class Server {

    private static final Logger log = LoggerFactory.getLogger(Server.class);

    private Server() {}

    /**
     * Starts, and runs until a part fails; gives the exit code. The process stops when the JVM
     * ends, be it for that or because of a signal.
     */
    static int run(LoadedConfig loaded) {
        SoftHeapLimit.install();
        TempoProcess process;
        try {
            process = TempoProcess.listen(loaded);
        } catch (StartException e) {
            // As -config.verify says it.
            String prefix = e.isOfConfiguration() ? "" : "error running tempo: ";
            System.err.println(prefix + e.getMessage());
            return 1;
        }
        Runtime.getRuntime()
                .addShutdownHook(
                        Thread.ofPlatform().name("shutdown").unstarted(() -> stop(process)));
        StopSignals.areSuccess();
        process.started();
        if (loaded.zeroConfig()) {
            process.addresses().forEach(System.out::println);
        }
        process.failure().join();
        return 1;
    }

    private static void stop(TempoProcess process) {
        Optional<String> failure = Optional.ofNullable(process.failure().getNow(null));
        log.info("stopping");
        process.close();
        log.info("stopped");
        failure.ifPresent(reason -> System.err.println("error running tempo: " + reason));
    }
}
