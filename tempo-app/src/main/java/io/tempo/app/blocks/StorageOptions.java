package io.tempo.app.blocks;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.app.process.ObjectStores;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.files.FileFailure;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockStore;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Which object storage, in the words of the server's flags. */
public final class StorageOptions {

    private static final String FILE = "config.file";
    private static final String EXPAND = "config.expand-env";
    private static final String BACKEND = "storage.trace.backend";
    private static final String PATH = "storage.trace.local.path";
    private static final String BUCKET = "storage.trace.s3.bucket";
    private static final String PREFIX = "storage.trace.s3.prefix";
    private static final String ENDPOINT = "storage.trace.s3.endpoint";

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = {"-" + FILE, "--" + FILE},
            paramLabel = "FILE",
            description = "the server's configuration file")
    private String file;

    @Option(
            names = {"-" + EXPAND, "--" + EXPAND},
            description = "replace $${NAME} in the file from the environment")
    private boolean expand;

    @Option(
            names = {"-" + BACKEND, "--" + BACKEND},
            paramLabel = "local|s3",
            description = "where blocks are kept (default: as configured, or local)")
    private String backend;

    @Option(
            names = {"-" + PATH, "--" + PATH},
            paramLabel = "FOLDER",
            description =
                    "the folder of a local storage (default: as configured, or"
                            + " ./tempo-data/blocks)")
    private String path;

    @Option(
            names = {"-" + BUCKET, "--" + BUCKET},
            paramLabel = "NAME",
            description = "the bucket")
    private String bucket;

    @Option(
            names = {"-" + PREFIX, "--" + PREFIX},
            paramLabel = "PREFIX",
            description = "what the keys in the bucket begin with")
    private String prefix;

    @Option(
            names = {"-" + ENDPOINT, "--" + ENDPOINT},
            paramLabel = "HOST",
            description = "the server of the bucket")
    private String endpoint;

    /** Whether one of the options is there. */
    public boolean isGiven() {
        return Stream.of(file, backend, path, bucket, prefix, endpoint).anyMatch(Objects::nonNull);
    }

    /**
     * Opens the storage; to be closed by the caller.
     *
     * @throws CommandFailedException if there is none, or the configuration is wrong
     */
    public Storage open() throws CommandFailedException {
        StorageConfig.Trace trace = configured();
        if (trace.backend() == StorageBackend.LOCAL && !Files.isDirectory(trace.local().path())) {
            throw new CommandFailedException(
                    "%s: there is no folder %s: name the one where the server keeps blocks"
                            .formatted(PATH, Cells.clean(absolute(trace.local().path()))));
        }
        long share = Runtime.getRuntime().maxMemory() / 16;
        try {
            return new Storage(
                    new BlockStore(
                            ObjectStores.open(trace, new SimpleMeterRegistry()),
                            share / 4,
                            share / 4,
                            new ColumnCache(share)),
                    trace);
        } catch (IOException e) {
            throw new CommandFailedException(FileFailure.describe(e), e);
        }
    }

    private StorageConfig.Trace configured() throws CommandFailedException {
        List<String> flags = new ArrayList<>();
        // Whatever the file runs: what other components lack is of no interest here.
        flags.add("-target=all");
        flags.add("-" + EXPAND + "=" + expand);
        add(flags, FILE, file);
        add(flags, BACKEND, backend == null && bucket != null ? "s3" : backend);
        add(flags, PATH, path);
        add(flags, BUCKET, bucket);
        add(flags, PREFIX, prefix);
        add(flags, ENDPOINT, endpoint);
        try {
            return ConfigLoader.load(flags).config().storage().trace();
        } catch (ConfigException e) {
            if (e.exitCode() == 2) {
                throw new ParameterException(spec.commandLine(), e.getMessage(), e);
            }
            throw new CommandFailedException(e.getMessage(), e);
        }
    }

    private static void add(List<String> flags, String name, String value) {
        if (value != null) {
            flags.add("-" + name + "=" + value);
        }
    }

    private static String absolute(Path path) {
        return path.toAbsolutePath().normalize().toString();
    }
}
