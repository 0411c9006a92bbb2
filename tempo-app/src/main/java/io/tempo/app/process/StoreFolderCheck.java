package io.tempo.app.process;

import io.tempo.core.config.Config;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.Target;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.StoreIdentity;
import io.tempo.core.tasks.PeriodicTask;

import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps a process unready while the blocks' folder is not the expected store, as when a volume is
 * not mounted.
 */
final class StoreFolderCheck {

    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private StoreFolderCheck() {}

    /** Starts to watch the folder, if the blocks are in one, and returns its guard. */
    static LocalObjectStore.Guard watch(Shell shell) {
        Config config = shell.config();
        if (config.storage().trace().kind() != StorageBackend.LOCAL) {
            return LocalObjectStore.Guard.NONE;
        }
        // Other components have no persistent folder of their own.
        Optional<Path> note =
                Optional.of(config.liveStore().wal().path().resolve("last-store"))
                        .filter(_ -> config.target() == Target.ALL);
        StoreIdentity identity = new StoreIdentity(config.storage().trace().local().path(), note);
        PeriodicTask task =
                new PeriodicTask(
                        "store-folder",
                        "the folder of the blocks is unavailable",
                        shell.metrics(),
                        identity::maintain);
        shell.serving("store-folder", task, task::problem);
        shell.onStart(
                "checking the folder of the blocks",
                () -> {
                    while (!task.runOnce() && needsStoreToStart(config)) {
                        shell.startingWith("waiting for its store: " + task.problem().orElse(""));
                        pause();
                    }
                    task.start(INTERVAL);
                });
        return identity;
    }

    /**
     * Returns whether the store must be present at startup. If not, spans are accepted meanwhile,
     * and stay in the live-store's folder.
     */
    private static boolean needsStoreToStart(Config config) {
        return config.overrides().userConfigurableOverrides().enabled()
                || (config.peers().enabled() && config.peers().log() == PeersConfig.Log.BUCKET);
    }

    private static void pause() throws InterruptedIOException {
        try {
            Thread.sleep(INTERVAL);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(
                    "interrupted while waiting for the folder of the blocks");
        }
    }
}
