package io.tempo.querier.frontend;

import com.google.common.base.Throwables;

import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.memory.MemoryReservation;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.querier.frontend.ResultBuffer.Position;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryTimeoutException;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.LostJobException;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobTooLargeException;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.QuerierAffinity;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Dispatches the jobs of one query to queriers, and passes their results to the query's thread.
 *
 * <p><b>A job runs</b> in the order of the plan, unless a later one prefers the querier that has
 * room. All of these must hold:
 *
 * <ol>
 *   <li>the {@link JobRampUp} has released it, and the {@link ResultMerger} still needs it;
 *   <li>fewer than {@link Plan#concurrency} jobs are under way, and a querier has a free slot;
 *   <li>the memory pool has room for a result like the largest so far, or the merger waits for this
 *       very job.
 * </ol>
 *
 * <p><b>A job runs again</b>, before new ones and under rules 2 and 3, when:
 *
 * <ul>
 *   <li>its querier found data unreadable: on another querier, up to {@link Plan#attempts} times in
 *       all;
 *   <li>its querier was lost: it is retried too, but only losses count, since the last one fails
 *       the query;
 *   <li>its querier returned it, or its result was larger than the room for it: any number of
 *       times;
 *   <li>it is too large for the partitions that share it: as several smaller jobs.
 * </ul>
 *
 * <p>Work is also repeated elsewhere: by a querier whose job gave up its memory, by {@link
 * QuerySession} after a block was deleted or a cached result fell short, by {@link
 * io.tempo.querier.job.StoredSections}, and by {@link SearchRun}. Each is counted with {@link
 * JobWorkStats#ranAgain}.
 *
 * <p>Any other failure ends the run. This object's lock guards the fields; the queue is only called
 * without it. Thread-safe; {@link #await} is for one thread.
 */
final class QueryRun implements JobQueue.Source {

    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * Progress is reported this often even without results: users see it, and proxies keep the
     * connection open.
     */
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * A free querier gets the first of this many jobs that prefers it, or else the first of all.
     */
    private static final int LOOK_AHEAD = 128;

    private static final String DIVIDED = "the job was divided among its partitions";

    private final JobQueue queue;
    private final QueryContext query;
    private final ExplainListener explanation;
    private final QueryAccount account;
    private final ResultBuffer results;
    private final Set<Attempt> underWay = new HashSet<>();
    private final SortedMap<Position, Attempt> again = new TreeMap<>();
    private final SortedSet<String> unreadable = new TreeSet<>();

    /**
     * The plan; null once the run is over, so that late jobs do not keep recent data or the result
     * in memory.
     */
    private volatile Plan plan;

    private volatile boolean stopped;
    private Throwable failure;

    /** The first job of the plan that has not been looked at. */
    private int next;

    /** Jobs before {@link #next} that need a querier and have not had one, in their order. */
    private final List<Attempt> waiting = new ArrayList<>();

    /** Jobs may be handed out up to before this one. */
    private int released;

    private long largestResultBytes;
    private int jobs;
    private int completed;
    private int retried;
    private JobWorkStats work = JobWorkStats.NONE;

    /**
     * The jobs of a run, and how they are run and merged.
     *
     * @param jobs the jobs, in the order in which they are dispatched
     * @param finished the result of a job that needs no querier
     * @param concurrency jobs at a time
     * @param attempts how often a job is tried that finds data unreadable or loses its querier
     * @param incomplete blocks without which the answer has to do if they lack objects
     */
    record Plan(
            List<PlannedJob> jobs,
            ResultMerger merger,
            Function<PlannedJob, Optional<Supplier<JobResult>>> finished,
            int concurrency,
            int attempts,
            Predicate<UUID> incomplete) {}

    /** The progress of a run. */
    record Progress(int jobs, int completedJobs, JobWorkStats work) {}

    /** Creates a run without starting it. */
    QueryRun(Plan plan, JobQueue queue, QueryContext query, QueryAccount account) {
        this(plan, queue, query, query.explanation(), account);
    }

    /** Creates a run whose jobs are reported to another listener than the query's. */
    QueryRun(
            Plan plan,
            JobQueue queue,
            QueryContext query,
            ExplainListener explanation,
            QueryAccount account) {
        this.explanation = explanation;
        this.plan = plan;
        this.queue = queue;
        this.query = query;
        this.account = account;
        this.jobs = plan.jobs().size();
        this.results = new ResultBuffer(plan.jobs(), plan.merger().inOrder());
    }

    // ---- handing out ----

    @Override
    public synchronized JobQueue.Offer next(JobQueue.Room room) {
        if (stopped || underWay.size() >= plan.concurrency()) {
            return null;
        }
        for (Attempt attempt : again.values()) {
            if (attempt.mayBegin(room)) {
                again.remove(attempt.position);
                return attempt.begin();
            }
        }
        Attempt attempt = choose(room);
        if (attempt == null) {
            return null;
        }
        waiting.remove(attempt);
        return attempt.begin();
    }

    /** The new job that begins now; null if none can. */
    private Attempt choose(JobQueue.Room room) {
        waiting.removeIf(attempt -> skipIfNeedless(attempt.position.index()));
        if (waiting.isEmpty() && !addWaiting()) {
            return null;
        }
        Attempt first = waiting.getFirst();
        if (!first.suits(room) && room.isFor(first.job().isScan(), first.tried)) {
            for (int i = 1; i < LOOK_AHEAD && (i < waiting.size() || addWaiting()); i++) {
                if (waiting.get(i).suits(room) && waiting.get(i).mayBegin(room)) {
                    return waiting.get(i);
                }
            }
        }
        return first.mayBegin(room) ? first : null;
    }

    @Override
    public synchronized int waitingJobs() {
        return stopped
                ? 0
                : Math.max(
                        0,
                        Math.min(
                                released - next + waiting.size() + again.size(),
                                plan.concurrency() - underWay.size()));
    }

    /**
     * Passes the released jobs that need no querier, and adds the next one; false if none is left.
     */
    private boolean addWaiting() {
        while (next < released) {
            Position position = new Position(next++, 0);
            if (skipIfNeedless(position.index())) {
                continue;
            }
            PlannedJob job = plan.jobs().get(position.index());
            Optional<Supplier<JobResult>> result = plan.finished().apply(job);
            if (result.isEmpty()) {
                waiting.add(new Attempt(position, job, 1, new HashSet<>()));
                return true;
            }
            query.started();
            MemoryReservation none = account.reserve(MemoryCategory.RESULT);
            results.add(new ResultBuffer.Entry(position, job, result.get(), none));
            notifyAll();
        }
        return false;
    }

    private boolean skipIfNeedless(int index) {
        PlannedJob job = plan.jobs().get(index);
        if (plan.merger().needs(job)) {
            return false;
        }
        completed++;
        results.skip(index);
        explanation.skipped(job, "newer data has enough results");
        notifyAll();
        return true;
    }

    /** One attempt to run a job. */
    private final class Attempt implements JobQueue.Assignment, JobControl {
        private final Position position;
        private final PlannedJob job;
        private final int number;
        private final Set<JobQueue.Connection> tried;
        private final MemoryReservation resultMemory = account.reserve(MemoryCategory.RESULT);
        private final OptionalLong affinity;
        private Runnable onCancel = () -> {};

        /** How many of this job's attempts have lost their querier. */
        private int losses;

        Attempt(Position position, PlannedJob job, int number, Set<JobQueue.Connection> tried) {
            this.position = position;
            this.job = job;
            this.number = number;
            this.tried = tried;
            this.affinity = QuerierAffinity.of(job.job());
        }

        boolean suits(JobQueue.Room room) {
            return room.suits(job().isScan(), affinity);
        }

        /** Reserves the memory for its result if it says yes. */
        boolean mayBegin(JobQueue.Room room) {
            return !stopped
                    && room.isFor(job().isScan(), tried)
                    && (resultMemory.trySet(largestResultBytes) || isAwaited());
        }

        /** Whether the merger can do nothing before it has this job's result. */
        private boolean isAwaited() {
            return results.isNext(position, job) && (plan.merger().inOrder() || underWay.isEmpty());
        }

        JobQueue.Offer begin() {
            underWay.add(this);
            query.started();
            return new JobQueue.Offer(this, job().isScan(), tried, affinity);
        }

        @Override
        public void succeed(JobResult result) {
            long bytes = result.answer().memoryBytes();
            end(() -> accept(result, bytes));
        }

        /**
         * Accepts a result. It never waits for memory, because earlier jobs may need this querier.
         */
        private void accept(JobResult result, long bytes) {
            largestResultBytes = Math.max(largestResultBytes, bytes);
            Set<UUID> gone = new HashSet<>(result.work().gone());
            gone.removeIf(plan.incomplete());
            if (!gone.isEmpty()) {
                endRun(new BlocksGoneException(gone));
            } else if (!result.work().unreadable().isEmpty() && number < plan.attempts()) {
                repeat(number + 1, "data was unreadable");
            } else if (resultMemory.trySet(bytes) || results.isNext(position, job)) {
                MemoryReservation kept = account.reserve(MemoryCategory.RESULT);
                resultMemory.close();
                kept.force(bytes);
                results.add(new ResultBuffer.Entry(position, job, () -> result, kept));
            } else {
                retried++;
                runAgain(List.of(job), number, Set.of(), "there was no room for the result");
            }
        }

        @Override
        public void fail(Throwable cause) {
            end(() -> {
                if (job().isSplittable() && cause instanceof JobTooLargeException split) {
                    runAgain(job.split(split.partitionsPerJob()), number, Set.of(), DIVIDED);
                } else if (job().isSplittable() && cause instanceof AnswerTooLargeException) {
                    runAgain(job.split(1), number, Set.of(), DIVIDED);
                } else {
                    endRun(cause);
                }
            });
        }

        @Override
        public void lost(String reason) {
            end(() -> {
                if (++losses < plan.attempts()) {
                    repeat(number + 1, "the querier was lost");
                } else {
                    endRun(new LostJobException(losses, reason));
                }
            });
        }

        @Override
        public void returned() {
            end(() -> repeat(number, "the querier returned the job"));
        }

        /** Records the attempt's outcome, unless the run has stopped. */
        private void end(Runnable outcome) {
            synchronized (QueryRun.this) {
                if (!stopped) {
                    outcome.run();
                }
                resultMemory.close();
                underWay.remove(this);
                QueryRun.this.notifyAll();
            }
        }

        /** Partitions get a job each, so that none suffers from the trouble of another. */
        private void repeat(int attempt, String reason) {
            retried++;
            runAgain(job.split(1), attempt, tried, reason);
        }

        private void runAgain(
                List<PlannedJob> parts,
                int attempt,
                Set<JobQueue.Connection> avoided,
                String reason) {
            work = work.ranAgain(reason);
            jobs += parts.size() - 1;
            int following = position.following() + job.pieces();
            for (PlannedJob part : parts) {
                following -= part.pieces();
                Position ofPart = new Position(position.index(), following);
                Attempt repeated = new Attempt(ofPart, part, attempt, new HashSet<>(avoided));
                repeated.losses = losses;
                again.put(ofPart, repeated);
            }
        }

        @Override
        public Job job() {
            return job.job();
        }

        @Override
        public JobControl control() {
            return this;
        }

        @Override
        public Optional<QueryAccount> account() {
            return Optional.of(account);
        }

        @Override
        public long sequence() {
            return position.index();
        }

        @Override
        public boolean isCancelled() {
            return stopped;
        }

        @Override
        public long floorNanos() {
            Plan current = plan;
            return current == null ? 0 : current.merger().floorNanos();
        }

        @Override
        public void onCancel(Runnable listener) {
            synchronized (QueryRun.this) {
                if (!stopped) {
                    onCancel = listener;
                    return;
                }
            }
            listener.run();
        }
    }

    private void endRun(Throwable cause) {
        failure = cause;
        stopped = true;
    }

    // ---- merging ----

    /**
     * Merges results until all jobs are done.
     *
     * @param merge passes a result to the plan's merger
     * @param progressed called after each result, and periodically while there is none
     * @throws CancellationException if nobody waits for the answer any more
     * @throws QueryTimeoutException if the query's time is over
     * @throws MemoryRefusedException if the query was ended for lack of memory
     * @throws BlocksGoneException if blocks were deleted before they were read
     */
    void await(
            JobQueue.Admission admission,
            BiConsumer<PlannedJob, JobResult> merge,
            Runnable progressed)
            throws InterruptedException {
        JobRampUp rampUp = plan.merger().rampUp(plan.jobs());
        int planned = plan.jobs().size();
        long widenAt = System.nanoTime() + rampUp.patience().toNanos();
        admission.add(this);
        try {
            while (!isDrained(planned)) {
                release(Math.min(rampUp.released(), planned));
                long patience = released < planned ? widenAt - System.nanoTime() : Long.MAX_VALUE;
                ResultBuffer.Entry entry =
                        patience > 0 ? take(Math.min(patience, REPORT_NANOS)) : null;
                if (entry != null) {
                    merge(entry, merge);
                    rampUp.merged(entry.job());
                    progressed.run();
                } else if (patience <= REPORT_NANOS || isDrained(released)) {
                    if (isDrained(released)) {
                        rampUp.drained();
                    } else {
                        rampUp.waited();
                    }
                    widenAt = System.nanoTime() + rampUp.patience().toNanos();
                } else {
                    progressed.run();
                }
            }
        } finally {
            stop().forEach(Runnable::run);
            admission.remove(this);
            awaitJobsOnView();
        }
    }

    /** Lets jobs begin up to before this one, also those that had no memory for their results. */
    private void release(int job) {
        synchronized (this) {
            released = job;
            if (next == released && waiting.isEmpty() && again.isEmpty()) {
                return;
            }
        }
        queue.wakeUp();
    }

    /** The next result to merge; null if the released jobs have no more, or after some time. */
    private ResultBuffer.Entry take(long nanos) throws InterruptedException {
        long began = System.nanoTime();
        while (true) {
            synchronized (this) {
                if (failure != null) {
                    Throwables.throwIfUnchecked(failure);
                    throw new IllegalStateException(failure);
                }
                query.check();
                account.check();
                ResultBuffer.Entry entry = results.poll();
                long left = nanos - (System.nanoTime() - began);
                if (entry != null || isDrained(released) || left <= 0) {
                    return entry;
                }
                TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, CHECK_NANOS));
            }
            queue.wakeUpIfSlow();
        }
    }

    private void merge(ResultBuffer.Entry entry, BiConsumer<PlannedJob, JobResult> merge) {
        try (MemoryReservation _ = entry.memory()) {
            JobResult result = entry.result().get();
            count(result.work());
            merge.accept(entry.job(), result);
            explanation.done(entry.job(), result.work());
        }
    }

    private synchronized void count(JobWorkStats done) {
        work = work.plus(done);
        unreadable.addAll(done.unreadable());
        completed += done.unreadable().isEmpty() ? 1 : 0;
    }

    /** Whether the first so many jobs have all succeeded, and are merged. */
    private synchronized boolean isDrained(int count) {
        return failure == null
                && next == count
                && waiting.isEmpty()
                && underWay.isEmpty()
                && again.isEmpty()
                && results.isEmpty();
    }

    /**
     * The earliest time from which on everything has been merged: the end of the newest job that is
     * not; {@link Long#MIN_VALUE} once all are. Unix nanoseconds. Only during {@link #await}.
     */
    synchronized long completeFromNanos() {
        return IntStream.range(0, plan.jobs().size())
                .filter(results::isPending)
                .mapToLong(index -> plan.jobs().get(index).endNanos())
                .max()
                .orElse(Long.MIN_VALUE);
    }

    /** Returns the progress; only merged jobs count as completed. */
    synchronized Progress progress() {
        return new Progress(jobs, completed, work.withUnreadable(List.copyOf(unreadable)));
    }

    /** Returns the number of retried jobs. */
    synchronized int retried() {
        return retried;
    }

    /** Returns the listeners that cancel the jobs under way. */
    private synchronized List<Runnable> stop() {
        stopped = true;
        plan = null;
        waiting.clear();
        again.clear();
        results.clear();
        underWay.forEach(attempt -> attempt.resultMemory.close());
        return underWay.stream().map(attempt -> attempt.onCancel).toList();
    }

    /**
     * Waits for the jobs on the view of recent data, which is released afterwards. Jobs on stored
     * blocks are not awaited, since a read may hang for minutes; their results are discarded.
     */
    private synchronized void awaitJobsOnView() {
        boolean interrupted = false;
        while (underWay.stream().anyMatch(attempt -> attempt.job().scope().isOfView())) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
