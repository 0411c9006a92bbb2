package io.tempo.app.process;

import io.tempo.backend.job.JobSource;
import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.redaction.RedactionApi;
import io.tempo.backend.redaction.RedactionService;
import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.worker.BackendWorker;
import io.tempo.backend.worker.BlockIndexer;
import io.tempo.backend.worker.BlockRewriter;
import io.tempo.backend.worker.WorkerResources;
import io.tempo.core.config.Config;
import io.tempo.core.config.Target;
import io.tempo.core.config.schema.HostName;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.peers.NonPeerDetector;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Creates the scheduler and the workers for compaction, retention and redaction. */
final class BackendModule {

    private BackendModule() {}

    /** Returns a name that is unique to this process. */
    static String name() {
        return HostName.get() + "-" + ProcessHandle.current().pid();
    }

    /** Whether a {@link #name} is that of an earlier process of this host that no longer runs. */
    static boolean seemsEnded(String name) {
        Matcher pid = Pattern.compile(Pattern.quote(HostName.get()) + "-(\\d{1,18})").matcher(name);
        return pid.matches()
                && ProcessHandle.of(Long.parseLong(pid.group(1)))
                        .filter(process -> !process.equals(ProcessHandle.current()))
                        .isEmpty();
    }

    /**
     * Adds a scheduler with its page and the API for redactions, before {@link Shell#listen}. The
     * caller starts it.
     */
    static BackendScheduler scheduler(
            Shell shell,
            BlockStore store,
            BlockList blocks,
            BlockListPoller poller,
            RecentSpans recent) {
        SchedulerContext context =
                SchedulerContext.of(
                        shell.loaded(),
                        shell.tenants()::compactionPolicy,
                        store,
                        shell.indexes(store),
                        blocks,
                        recent,
                        shell.clock(),
                        shell.metrics());
        shell.storedSize(blocks).measureWith(context.sizes()::of);
        BackendScheduler scheduler =
                new BackendScheduler(
                        context,
                        isPeer(shell.config()) ? name() + NonPeerDetector.MEMBER_SUFFIX : name(),
                        poller::pollForNewBlocks);
        scheduler.register(shell.http());
        new RedactionApi(scheduler.redactions())
                .register(shell.http(), shell.config().httpApiPrefix());
        shell.grpc(new RedactionService(scheduler.redactions(), blocks)::register);
        // A single process stays ready without compaction: it must go on accepting spans.
        return shell.config().target() == Target.ALL
                ? shell.serving("backend-scheduler", scheduler)
                : shell.serving("backend-scheduler", scheduler, scheduler::leaseProblem);
    }

    private static boolean isPeer(Config config) {
        return config.target() == Target.ALL && config.peers().enabled();
    }

    /**
     * Creates a worker, which the caller adds and starts.
     *
     * @param timeToFinish how long a shutdown waits for running jobs
     */
    static BackendWorker worker(
            Shell shell, BlockStore store, JobSource jobs, Duration timeToFinish) {
        MemoryAccount memory = shell.memory().account(MemoryShare.BACKEND);
        // In monolithic mode, the second half of the memory is used only while ingest and queries
        // leave it free.
        long maxJobBytes = memory.limit() / (shell.config().target() == Target.ALL ? 2 : 1);
        return new BackendWorker(
                jobs,
                name(),
                new BlockRewriter(
                        store,
                        shell.config().storage().trace().block(),
                        shell.tenants()::dedicatedColumns,
                        shell.metrics()),
                new BlockIndexer(shell.indexes(store), shell.metrics()),
                WorkerResources.of(shell.memory().pool(), memory, maxJobBytes),
                shell.config().backendWorker().backoff(),
                shell.config().backendSchedulerClient().grpcClientConfig().backoffConfig(),
                timeToFinish);
    }
}
