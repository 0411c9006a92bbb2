package io.tempo.app;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.demo.DemoTraffic;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.Config;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.Target;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.files.FileTrees;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/** {@code tempo demo}: the server on a temporary folder, with the traffic of an example shop. */
final class Demo implements Server.Companion {

    static final String COMMAND = "demo";

    /** It would warn about the demo's history, whose spans are old on purpose. */
    private static final Logger GENERATOR = Logger.getLogger("io.tempo.metricsgen.TenantGenerator");

    private final Path folder;
    private final Config config;
    private volatile DemoTraffic traffic;

    private Demo(Path folder, Config config) {
        this.folder = folder;
        this.config = config;
    }

    /**
     * Runs until the process is told to end; returns the exit code.
     *
     * @param loaded from {@code flags}, the server's flags
     */
    static int run(LoadedConfig loaded, List<String> flags) {
        Config config = loaded.config();
        if (config.target() != Target.ALL
                || config.multitenancyEnabled()
                || config.storage().trace().backend() != StorageBackend.LOCAL
                || config.distributor()
                        .receivers()
                        .otlpHttp()
                        .filter(http -> http.server().tls().isEmpty())
                        .isEmpty()) {
            System.err.println(
                    "tempo demo needs -target=all, one tenant, local storage and OTLP/HTTP without"
                            + " TLS; leave out -config.file to get these");
            return 2;
        }
        Demo demo;
        try {
            demo = new Demo(Files.createTempDirectory("tempo-demo"), config);
        } catch (IOException e) {
            System.err.println("cannot create a temporary folder: " + FileFailure.describe(e));
            return 1;
        }
        List<String> arguments = new ArrayList<>();
        // Before the user's flags, which may turn it off.
        arguments.add("-query-frontend.mcp-server.enabled=true");
        if (!loaded.positions().containsKey("live_store.wal.fsync_interval")) {
            // No span outlasts the demo, so no request waits for the disk.
            arguments.add("-live-store.wal.fsync-interval=500ms");
        }
        arguments.addAll(flags);
        arguments.add("-storage.trace.local.path=" + demo.folder.resolve("blocks"));
        arguments.add("-live-store.wal.path=" + demo.folder.resolve("live-store"));
        return Server.run(ServerConfigLoader.load(arguments), demo);
    }

    @Override
    public void started(TempoProcess process) {
        GENERATOR.setLevel(Level.SEVERE);
        traffic = new DemoTraffic(process.otlpHttpPort(), openApi(process));
        System.out.println(
                "An example shop is sending traces. Ctrl+C stops the demo and deletes all its"
                        + " data.");
    }

    /** The API's URL, if localhost reaches it without TLS, credentials or a prefix. */
    private Optional<URI> openApi(TempoProcess process) {
        boolean isOpen =
                config.auth().isEmpty()
                        && config.httpApiPrefix().isEmpty()
                        && !config.server().httpTlsConfig().enabled()
                        && List.of("", "0.0.0.0", "127.0.0.1", "localhost")
                                .contains(config.server().httpListenAddress());
        return Optional.of("http://localhost:" + process.httpPort() + "/api/")
                .filter(_ -> isOpen)
                .map(URI::create);
    }

    @Override
    public boolean keepsData() {
        return false;
    }

    @Override
    public void stopping() {
        if (traffic != null) {
            traffic.close();
        }
    }

    @Override
    public void stopped() {
        try {
            FileTrees.delete(folder);
        } catch (IOException e) {
            System.err.println("cannot delete the demo's data: " + FileFailure.describe(e));
        }
    }
}
