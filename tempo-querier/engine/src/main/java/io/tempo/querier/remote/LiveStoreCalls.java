package io.tempo.querier.remote;

import com.google.common.util.concurrent.ListenableFuture;

import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.jobs.JobFailed;
import io.tempo.core.jobs.RecentJob;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.server.GrpcChannels;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobTooLargeException;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.Task;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The calls to live-stores for one job on partitions. For one thread. */
final class LiveStoreCalls implements AutoCloseable {

    private static final long CANCEL_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A job on this many spans takes a fraction of a second. */
    private static final long MAX_REPEATED_SPANS = 100_000;

    private static final long BRIEF_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LiveStoreClient client;
    private final Job job;
    private final JobScope.Partitions scope;
    private final JobControl control;
    private final RecentJob message;
    private final Queue<LiveStoreMember> candidates;
    private final BlockingQueue<Call> ended = new LinkedBlockingQueue<>();
    private final List<Call> waiting = new ArrayList<>();
    private final Set<String> problems = new LinkedHashSet<>();
    private final long began = System.nanoTime();
    private long lastCall = began;
    private JobResult best;
    private long bestLag;
    private LiveStoreMember bestMember;
    private boolean hasAskedAgain;

    private record Call(LiveStoreMember member, ListenableFuture<RecentJobOutcome> future) {}

    LiveStoreCalls(
            LiveStoreClient client,
            Job job,
            JobControl control,
            List<LiveStoreMember> candidates,
            RecentJob message) {
        this.client = client;
        this.job = job;
        this.scope = (JobScope.Partitions) job.scope();
        this.control = control;
        this.candidates = new ArrayDeque<>(candidates);
        this.message = message;
    }

    /**
     * The first complete answer, or else the best one that there is; without data if there is none.
     */
    JobResult await() throws InterruptedException {
        do {
            callNext();
        } while (!client.config().partitionRing().minimizeRequests() && !candidates.isEmpty());
        while (!waiting.isEmpty() || callAgainAfterBriefLag()) {
            Call call = ended.poll(CANCEL_CHECK_NANOS, TimeUnit.NANOSECONDS);
            if (control.isCancelled()) {
                throw new CancellationException("the job was cancelled");
            }
            if (call != null) {
                waiting.remove(call);
                if (isComplete(call)) {
                    return best;
                }
                callNext();
            } else if (isOver(began, timeout())) {
                String after = "no answer within " + timeout().toMillis() + " ms";
                waiting.forEach(late -> unreachable(late.member, after));
                break;
            } else if (waiting.stream().allMatch(this::isOverdue)) {
                waiting.forEach(slow -> client.avoid(slow.member));
                enqueueIfCaughtUp();
                callNext();
            }
        }
        if (best != null) {
            return best;
        }
        return JobResult.empty(
                job,
                control,
                problems.isEmpty()
                        ? scope.name() + " has no live-store"
                        : scope.name() + ": " + String.join("; ", problems));
    }

    /**
     * A live-store that was behind by a moment is asked once more, because the one that is awaited
     * instead may be a deleted pod, whose call fails only after the connect timeout. A large job is
     * not repeated: the other live-store is then probably just working on it.
     */
    private void enqueueIfCaughtUp() {
        if (isOver(began, Duration.ofNanos(bestLag)) && mayAskAgain()) {
            hasAskedAgain = true;
            candidates.add(bestMember);
        }
    }

    /**
     * A live-store often learns of a record just before it has read it. The other zone hides that,
     * unless it is lost. Returns whether a call was made.
     */
    private boolean callAgainAfterBriefLag() throws InterruptedException {
        if (bestLag == 0 || bestLag > BRIEF_LAG_NANOS || !mayAskAgain()) {
            return false;
        }
        Thread.sleep(Duration.ofNanos(bestLag));
        hasAskedAgain = true;
        candidates.add(bestMember);
        callNext();
        return !waiting.isEmpty();
    }

    private boolean mayAskAgain() {
        return !hasAskedAgain && best.work().spans() <= MAX_REPEATED_SPANS;
    }

    private Duration timeout() {
        return switch (job.task()) {
            case Task.OfTables<?> _, Task.OfParts<?> _, PluginTask<?> _, IndexTask<?> _ ->
                    client.config().search().queryTimeout();
            case Task.OfTraces<?> task -> client.config().traceById().queryTimeout();
        };
    }

    private boolean isOverdue(Call call) {
        return isOver(lastCall, client.hedgingDelay(call.member));
    }

    private static boolean isOver(long since, Duration time) {
        return !time.isZero() && System.nanoTime() - since > time.toNanos();
    }

    /** Asks the next live-store that can be called, if there is one. */
    private void callNext() {
        lastCall = System.nanoTime();
        for (LiveStoreMember member = candidates.poll();
                member != null;
                member = candidates.poll()) {
            try {
                Call call = new Call(member, client.call(member, message));
                waiting.add(call);
                call.future.addListener(() -> ended.add(call), Runnable::run);
                return;
            } catch (RuntimeException e) {
                unreachable(member, GrpcChannels.describe(e));
            }
        }
    }

    private void unreachable(LiveStoreMember member, String reason) {
        problems.add("live-store " + member.instance() + " at " + member.address() + ": " + reason);
        client.unreachable(member, reason);
    }

    /** Takes what came of a call; whether nothing better can come. */
    private boolean isComplete(Call call) throws InterruptedException {
        RecentJobOutcome outcome;
        try {
            outcome = JobExecution.checkProtocol(call.future.get());
        } catch (ExecutionException e) {
            unreachable(call.member, GrpcChannels.describe(e.getCause()));
            return false;
        }
        client.reached(call.member);
        return switch (outcome.getOutcomeCase()) {
            case DONE -> take(call.member, outcome);
            case FAILED -> {
                endJobOrAskNext(call.member, outcome.getFailed());
                yield false;
            }
            case OUTCOME_NOT_SET -> {
                problem(call.member, "the response has neither a result nor an error");
                yield false;
            }
        };
    }

    private boolean take(LiveStoreMember member, RecentJobOutcome outcome) {
        JobResult result;
        try {
            result = AnswerCodec.decode(outcome.getDone(), job);
        } catch (RuntimeException e) {
            problem(member, "invalid response: " + e.getMessage());
            return false;
        }
        int missing = result.work().unreadable().size();
        long lag = outcome.getLagNanos();
        if (best == null
                || lag < bestLag
                || lag == bestLag && missing < best.work().unreadable().size()) {
            best = result;
            bestLag = lag;
            bestMember = member;
        }
        return missing == 0 && lag == 0;
    }

    /** Ends the job if no live-store could answer it; else returns, and the next one is asked. */
    private void endJobOrAskNext(LiveStoreMember member, JobFailed reason) {
        AnswerCodec.throwIfFinal(reason);
        switch (reason.getKind()) {
            case SPLIT -> throw AnswerCodec.split(reason);
            case NOT_OWNED -> {
                // It has moved to somebody who is not known yet.
                client.misplaced();
                if (job.isSplittable()) {
                    throw new JobTooLargeException(reason.getMessage());
                }
                // Or several live-stores advertise this address, and another one has answered.
                problems.add(
                        "live-store %s was not reached at %s, or no longer has the partition"
                                .formatted(member.instance(), member.address()));
            }
            default -> problem(member, reason.getMessage());
        }
    }

    private void problem(LiveStoreMember member, String what) {
        problems.add("live-store " + member.instance() + ": " + what);
    }

    /** Cancels the calls that nobody waits for any more. */
    @Override
    public void close() {
        waiting.forEach(call -> call.future.cancel(true));
    }
}
