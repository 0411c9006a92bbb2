package io.tempo.app.process;

import io.tempo.backend.remote.SchedulerClient;
import io.tempo.backend.worker.BackendWorker;
import io.tempo.core.config.Config;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;

/**
 * {@code -target=backend-worker}: runs the backend-scheduler's compaction jobs. Ready while the
 * scheduler responds.
 */
final class BackendWorkerProcess implements Composition {

    @Override
    public void start(Shell shell) throws IOException {
        Config config = shell.config();
        BlockStore store = StoredBlocks.openWithoutList(shell);
        SchedulerClient scheduler =
                shell.serving(
                        "backend-scheduler-client",
                        SchedulerClient.open(
                                config.backendWorker().backendSchedulerAddr(),
                                config.backendSchedulerClient().grpcClientConfig(),
                                shell.internalToken()));
        shell.listen();
        BackendWorker worker =
                BackendModule.worker(
                        shell, store, scheduler, config.backendWorker().finishOnShutdownTimeout());
        shell.intake("backend-worker", worker, worker::unreadyReason);
        shell.showNote(worker::waitingReason);
        worker.start();
    }
}
