package io.tempo.app;

import io.tempo.app.process.StartException;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.schema.ConfigException;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Runs several targets in one process, so that the JVM can make one ahead-of-time cache for all of
 * them (JEP 514). {@code docker/aot-cache.sh} uses it.
 */
public final class TrainingRun {

    private TrainingRun() {}

    /**
     * Runs until the process is told to end.
     *
     * @param files configurations, each with its own {@code target} and ports
     */
    public static void main(String[] files) throws ConfigException, StartException {
        Main.setUp();
        List<TempoProcess> others = new ArrayList<>();
        for (String file : Arrays.asList(files).subList(0, files.length - 1)) {
            others.add(TempoProcess.start(ConfigLoader.load(List.of("-config.file=" + file))));
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> others.forEach(TempoProcess::close)));
        Main.main(new String[] {"-config.file=" + files[files.length - 1]});
    }
}
