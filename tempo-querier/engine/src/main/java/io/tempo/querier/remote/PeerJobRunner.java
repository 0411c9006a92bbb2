package io.tempo.querier.remote;

import io.tempo.core.jobs.JobFailed;
import io.tempo.core.jobs.JobFailureKind;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs jobs on the recent data of a replica. It runs them directly if the replica is this process,
 * and otherwise calls the replica's {@link LiveStoreServer}. If a replica does not answer, the
 * result names that replica, and the response is marked as partial. Thread-safe.
 */
public final class PeerJobRunner implements JobRunner {
    private final Supplier<MembershipSnapshot> snapshot;
    private final PeerClient client;
    private final PartitionJobRunner own;

    public PeerJobRunner(
            Supplier<MembershipSnapshot> snapshot, PeerClient client, PartitionJobRunner own) {
        this.snapshot = snapshot;
        this.client = client;
        this.own = own;
    }

    @Override
    public JobResult run(Job job, JobControl control) {
        Member member = ((JobScope.Partitions) job.scope()).peer().orElseThrow();
        Optional<MembershipSnapshot.State> state = snapshot.get().state(member);
        try {
            if (state.isEmpty()) {
                return left(member, job, control);
            }
            return state.get() == MembershipSnapshot.State.SELF
                    ? own.run(job, control).result()
                    : ask(member, job, control);
        } catch (RecentPartitions.NotOwnedException e) {
            return failed(member, job, control, "another replica has taken over its log");
        } catch (IOException e) {
            return failed(member, job, control, e.getMessage());
        }
    }

    private JobResult failed(Member member, Job job, JobControl control, String reason) {
        return snapshot.get().state(member).isEmpty()
                ? left(member, job, control)
                : JobResult.empty(
                        job, control, ((JobScope.Partitions) job.scope()).name() + ": " + reason);
    }

    /**
     * The member has left since the query began, and its spans are in blocks that the query's list
     * may lack. Reporting its id as a deleted block restarts the query with a new list.
     */
    private static JobResult left(Member member, Job job, JobControl control) {
        JobResult nothing = JobResult.empty(job, control, member + " has left");
        return new JobResult(
                nothing.answer(),
                new JobWorkStats(
                        0,
                        0,
                        0,
                        0,
                        0,
                        nothing.work().unreadable(),
                        List.of(member.id()),
                        Map.of()));
    }

    private JobResult ask(Member member, Job job, JobControl control) throws IOException {
        Optional<String> unreachable = client.unreachable(member);
        if (unreachable.isPresent()) {
            throw new IOException(unreachable.get());
        }
        RecentJobOutcome outcome = new PeerJobCall(client, member, job, control).run();
        if (outcome.hasDone()) {
            // Rare: the member has late spans, which the query also reads from object storage.
            Optional<ExcludedStoredBlocks> more =
                    ((JobScope.Partitions) job.scope())
                            .stored()
                            .withOlder(ExcludedStoredBlocks.of(outcome.getOlderBlocks()).named());
            return more.isEmpty()
                    ? AnswerCodec.decode(outcome.getDone(), job)
                    : ask(
                            member,
                            job.withPartitions(_ -> new JobScope.Partitions(member, more.get())),
                            control);
        }
        JobFailed failure = outcome.getFailed();
        AnswerCodec.throwIfFinal(failure);
        throw new IOException(
                failure.getKind() == JobFailureKind.NOT_OWNED
                        ? "it has restarted or was taken over"
                        : failure.getMessage());
    }
}
