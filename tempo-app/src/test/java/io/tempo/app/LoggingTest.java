package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.testing.ChildJvm;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.logging.Logger;

final class LoggingTest {

    /** Logs through the JDK's own log manager, as a server does whose JMX agent has started it. */
    static final class StandardManager {
        public static void main(String[] arguments) {
            Logging.configure(ConfigLoader.fromYaml("{}").server());
            Logger.getLogger("test").warning("a message");
        }
    }

    @Test
    void aMessageIsLoggedOnceIfAnAgentHasStartedLogging(@TempDir Path folder) {
        try (ChildJvm process = ChildJvm.of(StandardManager.class).start(folder.resolve("log"))) {
            process.awaitEnd();
            assertThat(process.output()).containsOnlyOnce("a message").contains("level=warn");
        }
    }
}
