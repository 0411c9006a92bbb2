package io.tempo.querier.remote;

import com.google.common.util.concurrent.ListenableFuture;
import com.linecorp.armeria.client.Endpoint;

import io.tempo.core.auth.InternalToken;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.Config;
import io.tempo.core.config.GrpcClientConfig;
import io.tempo.core.config.QuerierConfig;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.PartitionOwners;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.jobs.RecentJob;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.jobs.RecentJobsGrpc;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.tasks.RateLimitedLogger;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobTooLargeException;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * A querier's way to recent data: takes jobs on partitions of the span log to the live-stores that
 * have them. One live-store of a partition is asked, in the preferred zone if there is one; another
 * one if that fails, is behind, or lets the querier wait. What no live-store could be asked for is
 * named in the result. Thread-safe.
 */
public final class LiveStoreClient implements JobRunner, AutoCloseable {

    private final RateLimitedLogger warnings = new RateLimitedLogger(LiveStoreClient.class);
    private final QuerierConfig config;
    private final BackoffConfig backoff;
    private final GrpcChannels channels;
    private final Supplier<PartitionOwnership> owners;
    private final Runnable ownersDoubtful;
    private final Map<String, RecentJobsGrpc.RecentJobsFutureStub> stubs =
            new ConcurrentHashMap<>();
    private final Map<String, Avoided> avoided = new ConcurrentHashMap<>();

    /**
     * A live-store that did not answer when it was last asked.
     *
     * @param failures how often it did not, in a row
     */
    private record Avoided(long sinceNanos, int failures) {}

    /**
     * A client.
     *
     * @param backoff how long a live-store that does not answer is asked after all others
     * @param owners who has which partition, as known now
     * @param ownersDoubtful told that this has turned out to be wrong; must be quick
     */
    LiveStoreClient(
            QuerierConfig config,
            BackoffConfig backoff,
            GrpcChannels channels,
            Supplier<PartitionOwnership> owners,
            Runnable ownersDoubtful) {
        this.config = config;
        this.backoff = backoff;
        this.channels = channels;
        this.owners = owners;
        this.ownersDoubtful = ownersDoubtful;
    }

    /**
     * A client as configured.
     *
     * @throws IOException naming a file of certificates that cannot be used
     */
    public static LiveStoreClient open(Config config, PartitionOwners owners, InternalToken token)
            throws IOException {
        GrpcClientConfig client = config.liveStoreClient().grpcClientConfig();
        return new LiveStoreClient(
                config.querier(),
                client.backoffConfig(),
                GrpcChannels.of("live_store_client.grpc_client_config", client, token),
                owners::ownership,
                owners::refreshSoon);
    }

    @Override
    public JobResult run(Job job, JobControl control) {
        if (!(job.scope() instanceof JobScope.Partitions scope)) {
            throw new IllegalArgumentException("a live-store job must name partitions");
        }
        List<LiveStoreMember> candidates = candidates(scope.numbers());
        if (candidates.isEmpty() && job.isSplittable()) {
            throw new JobTooLargeException("no live-store has all " + scope.name());
        }
        if (candidates.isEmpty()) {
            ownersDoubtful.run();
            return JobResult.empty(job, control, scope.name() + " has no live-store");
        }
        RecentJob message =
                RecentJob.newBuilder()
                        .setJob(JobCodec.encode(job))
                        .setFloorNanos(control.floorNanos())
                        .setMaxAnswerBytes(
                                Math.min(control.maxAnswerBytes(), channels.maxReceiveBytes()))
                        .build();
        if (message.getSerializedSize() > channels.maxSendBytes()) {
            return JobResult.empty(
                    job,
                    control,
                    "%s: the request has %d bytes, more than the %d that fit in a message"
                            .formatted(
                                    scope.name(),
                                    message.getSerializedSize(),
                                    channels.maxSendBytes()));
        }
        try (LiveStoreCalls calls = new LiveStoreCalls(this, job, control, candidates, message)) {
            return calls.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted");
        }
    }

    QuerierConfig config() {
        return config;
    }

    /**
     * Whom to ask, in this order. Without a preference partitions differ, which spreads the work.
     */
    private List<LiveStoreMember> candidates(List<Integer> partitions) {
        PartitionOwnership known = owners.get();
        List<LiveStoreMember> all = new ArrayList<>(known.of(partitions.getFirst()));
        partitions.forEach(partition -> all.retainAll(known.of(partition)));
        if (all.isEmpty()) {
            return all;
        }
        Collections.rotate(all, -(partitions.getFirst() % all.size()));
        String zone = config.partitionRing().preferredZone();
        Comparator<LiveStoreMember> order =
                Comparator.comparing((LiveStoreMember m) -> isAvoided(m.address()))
                        .thenComparing(m -> !zone.isEmpty() && !m.zone().equals(zone));
        all.sort(order);
        return all;
    }

    private boolean isAvoided(String address) {
        Avoided since = avoided.get(address);
        return since != null
                && System.nanoTime() - since.sinceNanos < backoff.after(since.failures).toNanos();
    }

    /**
     * How long to wait for a live-store before another is asked too. It is shorter after a failure,
     * because calls to the address of a deleted pod are neither answered nor refused.
     */
    Duration hedgingDelay(LiveStoreMember member) {
        Duration delay = config.partitionRing().hedgingDelay();
        return avoided.containsKey(member.address()) ? delay.dividedBy(10) : delay;
    }

    /** Asks other live-stores first until this one has answered, each time for twice as long. */
    void avoid(LiveStoreMember member) {
        long now = System.nanoTime();
        avoided.merge(
                member.address(),
                new Avoided(now, 1),
                (before, first) -> new Avoided(now, before.failures + 1));
    }

    /** Asks a live-store. */
    ListenableFuture<RecentJobOutcome> call(LiveStoreMember member, RecentJob message) {
        RecentJobsGrpc.RecentJobsFutureStub stub = stubs.get(member.address());
        if (stub == null) {
            stub =
                    channels.client(
                            Endpoint.parse(member.address()),
                            RecentJobsGrpc.RecentJobsFutureStub.class);
            stubs.put(member.address(), stub);
        }
        return stub.run(message);
    }

    /** A live-store has answered. */
    void reached(LiveStoreMember member) {
        avoided.remove(member.address());
    }

    /** A live-store could not be reached, or took too long. */
    void unreachable(LiveStoreMember member, String reason) {
        warnings.warn(member.address(), "live-store {} does not answer: {}", member, reason);
        // It may be gone for good.
        stubs.remove(member.address());
        avoid(member);
        ownersDoubtful.run();
    }

    /** A live-store does not have a partition that it was thought to have. */
    void misplaced() {
        ownersDoubtful.run();
    }

    /** To be called when no job is under way any more. */
    @Override
    public void close() {
        channels.close();
    }
}
