package io.tempo.querier.remote;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.QuerierAffinity;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Distributes the scans of stored blocks, and the jobs on day files, among the replicas. Each job
 * goes to the replica that is selected by a hash of the data that the job reads. So a query uses
 * the processors of all replicas, and each caches only its share of the data. If the other replica
 * fails in any way, the job runs here instead. Thread-safe.
 */
public final class ReplicaScanRouter implements JobRunner {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaScanRouter.class);

    private final Supplier<MembershipSnapshot> snapshot;
    private final PeerClient client;
    private final JobRunner local;
    private final Counter forwarded;

    /**
     * Creates the router for all jobs of one replica.
     *
     * @param local runs the jobs that stay here
     */
    public ReplicaScanRouter(
            Supplier<MembershipSnapshot> snapshot,
            PeerClient client,
            JobRunner local,
            MeterRegistry metrics) {
        this.snapshot = snapshot;
        this.client = client;
        this.local = local;
        this.forwarded = metrics.counter("tempo_peers_forwarded_scans_total");
    }

    @Override
    public JobResult run(Job job, JobControl control) {
        return dayFile(job)
                .or(() -> firstBlock(job).map(BlockMeta::blockId))
                .flatMap(id -> snapshot.get().otherOwner(id, this::takesScans))
                .flatMap(owner -> ask(owner, job, control))
                .orElseGet(() -> local.run(job, control));
    }

    /**
     * Returns the day file that a job reads. An index job without one is too short to be worth a
     * remote call.
     */
    private static Optional<UUID> dayFile(Job job) {
        return job.task() instanceof IndexTask<?> task
                        && task.files().stream().anyMatch(IndexEntry::isDayFile)
                ? Optional.of(new UUID(0, QuerierAffinity.of(job).orElseThrow()))
                : Optional.empty();
    }

    private static Optional<BlockMeta> firstBlock(Job job) {
        if (!job.isScan() || job.scope().isOfView()) {
            return Optional.empty();
        }
        return switch (job.scope()) {
            case JobScope.StoredBlock stored -> Optional.of(stored.meta());
            case JobScope.Places places -> places.blocks().stream().findFirst();
            case JobScope.Live _, JobScope.LocalBlock _, JobScope.Partitions _, JobScope.Shares _ ->
                    Optional.empty();
        };
    }

    private boolean takesScans(Member member) {
        return client.canReadStore(member);
    }

    private Optional<JobResult> ask(Member owner, Job job, JobControl control) {
        try {
            RecentJobOutcome outcome = new PeerJobCall(client, owner, job, control).run();
            if (!outcome.hasDone()) {
                throw new IOException(outcome.getFailed().getMessage());
            }
            JobResult result = AnswerCodec.decode(outcome.getDone(), job);
            if (!result.work().unreadable().isEmpty()) {
                throw new IOException(result.work().unreadable().getFirst());
            }
            forwarded.increment();
            return Optional.of(result);
        } catch (IOException e) {
            LOG.debug("{} did not scan a block, scanning it here: {}", owner, e.getMessage());
            return Optional.empty();
        }
    }
}
