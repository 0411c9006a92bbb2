package io.tempo.app.blocks;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.ObjectStores;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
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

/** Options that select an object store, named like the server's flags. */
public final class StorageOptions {

    private static final String FILE = "config.file";
    private static final String EXPAND = "config.expand-env";
    private static final String BACKEND = "storage.trace.backend";
    private static final String PATH = "storage.trace.local.path";
    private static final String BUCKET = "storage.trace.s3.bucket";
    private static final String PREFIX = "storage.trace.s3.prefix";
    private static final String ENDPOINT = "storage.trace.s3.endpoint";

    private static final String GCS_BUCKET = "storage.trace.gcs.bucket";
    private static final String GCS_PREFIX = "storage.trace.gcs.prefix";
    private static final String AZURE_ACCOUNT = "storage.trace.azure.storage_account_name";
    private static final String AZURE_CONTAINER = "storage.trace.azure.container_name";
    private static final String AZURE_PREFIX = "storage.trace.azure.prefix";
    private static final String AZURE_ENDPOINT = "storage.trace.azure.endpoint";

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
            paramLabel = "local|s3|gcs|azure",
            description = "the storage backend (default: as configured, or local)")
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
            description = "the S3 bucket")
    private String bucket;

    @Option(
            names = {"-" + PREFIX, "--" + PREFIX},
            paramLabel = "PREFIX",
            description = "the key prefix in the S3 bucket")
    private String prefix;

    @Option(
            names = {"-" + ENDPOINT, "--" + ENDPOINT},
            paramLabel = "HOST",
            description = "the S3 server")
    private String endpoint;

    @Option(
            names = {"-" + GCS_BUCKET, "--" + GCS_BUCKET},
            paramLabel = "NAME",
            description = "the Google Cloud Storage bucket")
    private String gcsBucket;

    @Option(
            names = {"-" + GCS_PREFIX, "--" + GCS_PREFIX},
            paramLabel = "PREFIX",
            description = "the key prefix in the Google Cloud Storage bucket")
    private String gcsPrefix;

    @Option(
            names = {"-" + AZURE_ACCOUNT, "--" + AZURE_ACCOUNT},
            paramLabel = "NAME",
            description = "the Azure storage account")
    private String azureAccount;

    @Option(
            names = {"-" + AZURE_CONTAINER, "--" + AZURE_CONTAINER},
            paramLabel = "NAME",
            description = "the Azure container")
    private String azureContainer;

    @Option(
            names = {"-" + AZURE_PREFIX, "--" + AZURE_PREFIX},
            paramLabel = "PREFIX",
            description = "the key prefix in the Azure container")
    private String azurePrefix;

    @Option(
            names = {"-" + AZURE_ENDPOINT, "--" + AZURE_ENDPOINT},
            paramLabel = "SUFFIX",
            description = "the Azure endpoint suffix (default: blob.core.windows.net)")
    private String azureEndpoint;

    /** Whether any option names a store. */
    public boolean isGiven() {
        return !flags().isEmpty();
    }

    /**
     * Opens the storage; to be closed by the caller.
     *
     * @throws CommandFailedException if there is none, or the configuration is wrong
     */
    public CommandStorage open() throws CommandFailedException {
        StorageConfig.Trace trace = configured();
        if (trace.backend() == StorageBackend.LOCAL && !Files.isDirectory(trace.local().path())) {
            throw new CommandFailedException(
                    "%s: there is no folder %s: name the one where the server keeps blocks"
                            .formatted(PATH, Cells.clean(absolute(trace.local().path()))));
        }
        long share = Runtime.getRuntime().maxMemory() / 16;
        try {
            return new CommandStorage(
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
        List<String> flags = flags();
        // Overrides the file's target, so that settings of other components are not required.
        flags.add("-target=all");
        flags.add("-" + EXPAND + "=" + expand);
        try {
            return ServerConfigLoader.load(flags).config().storage().trace();
        } catch (ConfigException e) {
            if (e.exitCode() == 2) {
                throw new ParameterException(spec.commandLine(), e.getMessage(), e);
            }
            throw new CommandFailedException(e.getMessage(), e);
        }
    }

    /** The given options as flags of the server. */
    private List<String> flags() {
        List<String> flags = new ArrayList<>();
        add(flags, FILE, file);
        add(flags, BACKEND, backend != null ? backend : impliedBackend());
        add(flags, PATH, path);
        add(flags, BUCKET, bucket);
        add(flags, PREFIX, prefix);
        add(flags, ENDPOINT, endpoint);
        add(flags, GCS_BUCKET, gcsBucket);
        add(flags, GCS_PREFIX, gcsPrefix);
        add(flags, AZURE_ACCOUNT, azureAccount);
        add(flags, AZURE_CONTAINER, azureContainer);
        add(flags, AZURE_PREFIX, azurePrefix);
        add(flags, AZURE_ENDPOINT, azureEndpoint);
        return flags;
    }

    /** The backend of the bucket that an option names; null if none does. */
    private String impliedBackend() {
        if (bucket != null) {
            return "s3";
        }
        if (gcsBucket != null) {
            return "gcs";
        }
        return azureContainer != null ? "azure" : null;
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
