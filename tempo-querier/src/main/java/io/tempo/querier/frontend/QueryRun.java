package io.tempo.querier.frontend;

import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWork;
import io.tempo.querier.job.SplitJobException;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The jobs of one query on their way: handed out in order to queriers that ask for them, done again
 * where that may help, and their results merged by the thread that waits for the answer. A job that
 * partitions share is done again as one for each, so that none suffers from the trouble of another;
 * if it is only too large, as so many as its live-store asks for.
 *
 * <p>The lock guards the fields; the queue is only called without it. Thread-safe; {@link #await}
 * is for one thread.
 */
final class QueryRun implements JobQueue.Source {

    /** Results that may wait to be merged; queriers get no new jobs of the query beyond. */
    private static final int MAX_UNMERGED = 64;

    /** And the memory that they may take, about; one result may always wait. */
    private static final long MAX_UNMERGED_BYTES = 32 << 20;

    /** Smaller results wait without taking memory for answers. */
    private static final long MIN_COUNTED_BYTES = 16 << 10;

    /** A querier may have this many jobs of a query however large their results are. */
    private static final int LEAST_JOBS_PER_QUERIER = 8;

    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Without results, progress is reported this often: users see it, and proxies keep waiting. */
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private volatile Plan plan;
    private final JobQueue queue;
    private final QueryContext query;
    private final ResultCache cache;
    private final AnswerMemory memory;
    private final Predicate<UUID> incomplete;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    private final ArrayDeque<Attempt> again = new ArrayDeque<>();
    private final PriorityQueue<Attempt> finished =
            new PriorityQueue<>(Comparator.comparing(attempt -> attempt.position));

    /** For each job of the plan, how many {@link PlannedJob#pieces} are still to be merged. */
    private final int[] pending;

    private final SortedSet<String> unreadable = new TreeSet<>();
    private int next;
    private int nextInOrder;
    private long unmergedBytes;
    private int jobs;
    private int completed;
    private int retried;
    private JobWork work = JobWork.NONE;
    private Throwable failure;
    private final Set<Attempt> underWay = new HashSet<>();
    private volatile boolean stopped;

    /** Jobs that may be handed out: up to this one. */
    private int released;

    /** The last job of the plan that the cache was asked for. */
    private int askedCache = -1;

    /** Those of {@link #finished} that are from the cache, and take no memory of their own. */
    private int unmergedHits;

    /** Merged hits of a search that were computed with a floor, and lack what ranks below it. */
    private final List<Attempt> pruned = new ArrayList<>();

    /** Memory of the largest result so far. */
    private long largestBytes;

    /**
     * What to do.
     *
     * @param jobs in the order in which to hand them out
     * @param needed asked when a job's turn comes; if not, it is left out
     * @param merge takes jobs, or those that they were split into, with their results; in the order
     *     of the jobs if {@code inOrder}
     * @param floorNanos see {@link JobControl#floorNanos}
     * @param concurrency jobs at a time
     * @param attempts how often a job is tried that finds data unreadable or loses its querier
     */
    record Plan(
            List<PlannedJob> jobs,
            Predicate<PlannedJob> needed,
            BiConsumer<PlannedJob, JobResult> merge,
            boolean inOrder,
            LongSupplier floorNanos,
            int concurrency,
            int attempts,
            RampUp rampUp) {

        /** Nothing to do. */
        private static final Plan OVER =
                new Plan(List.of(), job -> false, (job, result) -> {}, false, () -> 0, 0, 0);

        /** All jobs begin as soon as there is room. */
        Plan(
                List<PlannedJob> jobs,
                Predicate<PlannedJob> needed,
                BiConsumer<PlannedJob, JobResult> merge,
                boolean inOrder,
                LongSupplier floorNanos,
                int concurrency,
                int attempts) {
            this(
                    jobs,
                    needed,
                    merge,
                    inOrder,
                    floorNanos,
                    concurrency,
                    attempts,
                    RampUp.none());
        }
    }

    /**
     * A run that has not begun.
     *
     * @param incomplete blocks without which the answer has to do if they lack objects
     */
    QueryRun(
            Plan plan,
            JobQueue queue,
            ResultCache cache,
            AnswerMemory memory,
            QueryContext query,
            Predicate<UUID> incomplete) {
        this.cache = cache;
        this.memory = memory;
        this.plan = plan;
        this.queue = queue;
        this.query = query;
        this.incomplete = incomplete;
        this.jobs = plan.jobs().size();
        this.pending = plan.jobs().stream().mapToInt(PlannedJob::pieces).toArray();
        this.released = Math.min(plan.rampUp().released(), pending.length);
    }

    // ---- handing out ----

    @Override
    public JobQueue.Offer next(JobQueue.Room room) {
        lock.lock();
        try {
            if (stopped || underWay.size() >= concurrency(room)) {
                return null;
            }
            Attempt attempt = nextAgain(room);
            if (attempt == null
                    && (finished.size() - unmergedHits >= MAX_UNMERGED
                            || unmergedBytes > MAX_UNMERGED_BYTES
                            || again.stream().anyMatch(other -> other.deferred))) {
                // What is merged next is done already, under way, or among those to do again.
                return null;
            }
            while (attempt == null && next < released) {
                PlannedJob job = plan.jobs().get(next);
                if (plan.needed().test(job)) {
                    if (takeFromCache(job)) {
                        continue;
                    }
                    if (!room.isFor(job.job().isScan(), Set.of())) {
                        return null;
                    }
                    attempt = new Attempt(new Position(next++, 0), job, 1, new HashSet<>());
                } else {
                    completed++;
                    pending[next++] = 0;
                    query.explanation().skipped(job, "newer data has enough results");
                    changed.signalAll();
                }
            }
            if (attempt == null) {
                return null;
            }
            underWay.add(attempt);
            query.started();
            return new JobQueue.Offer(attempt, attempt.isScan(), attempt.tried);
        } finally {
            lock.unlock();
        }
    }

    /** Finishes the next job if the cache has its result, which the merging thread decodes. */
    private boolean takeFromCache(PlannedJob job) {
        Optional<CachedResult> hit = askedCache < next ? cache.get(job.job()) : Optional.empty();
        askedCache = next;
        if (hit.isEmpty()) {
            return false;
        }
        Attempt attempt = new Attempt(new Position(next++, 0), job, 1, new HashSet<>());
        attempt.cached = hit.get();
        finished.add(attempt);
        unmergedHits++;
        query.started();
        changed.signalAll();
        return true;
    }

    /** If one job is slow, the results of all others that are under way may have to wait for it. */
    private long concurrency(JobQueue.Room room) {
        long fitting = MAX_UNMERGED_BYTES / Math.max(1, largestBytes);
        long least = (long) LEAST_JOBS_PER_QUERIER * room.connected().size();
        return Math.min(plan.concurrency(), Math.max(fitting, least));
    }

    /** The first job to do again for which the right querier has room. */
    private Attempt nextAgain(JobQueue.Room room) {
        for (Attempt attempt : again) {
            if ((!attempt.deferred || attempt.isFirst())
                    && room.isFor(attempt.isScan(), attempt.tried)) {
                again.remove(attempt);
                return attempt;
            }
        }
        return null;
    }

    /**
     * Where a result stands in the order of merging.
     *
     * @param index of its job in the plan
     * @param following how many pieces of that job come after it
     */
    private record Position(int index, int following) implements Comparable<Position> {

        @Override
        public int compareTo(Position other) {
            return index != other.index
                    ? Integer.compare(index, other.index)
                    : Integer.compare(other.following, following);
        }
    }

    /** One go at a job. */
    private final class Attempt implements JobQueue.Assignment, JobControl {

        private final Position position;
        private final PlannedJob job;
        private final int number;
        private final Set<JobQueue.Connection> tried;
        private JobResult result;

        /** In place of the result; null if a querier did the job. */
        private CachedResult cached;

        private long bytes;

        /** Of its bytes, those taken from the memory for answers. */
        private long countedBytes;

        /** Whether the job's last result was discarded for lack of memory; it reruns when first. */
        private boolean deferred;

        private Runnable onCancel = () -> {};

        Attempt(Position position, PlannedJob job, int number, Set<JobQueue.Connection> tried) {
            this.position = position;
            this.job = job;
            this.number = number;
            this.tried = tried;
        }

        @Override
        public Job job() {
            return job.job();
        }

        boolean isScan() {
            return job().isScan();
        }

        /** Whether all jobs before it are merged. */
        private boolean isFirst() {
            return Stream.of(underWay, finished, again)
                    .flatMap(Collection::stream)
                    .allMatch(other -> other.position.compareTo(position) >= 0);
        }

        @Override
        public JobControl control() {
            return this;
        }

        @Override
        public boolean isCancelled() {
            return stopped;
        }

        @Override
        public long floorNanos() {
            return plan.floorNanos().getAsLong();
        }

        @Override
        public void onCancel(Runnable listener) {
            lock.lock();
            try {
                if (!stopped) {
                    onCancel = listener;
                    return;
                }
            } finally {
                lock.unlock();
            }
            listener.run();
        }

        @Override
        public void succeed(JobResult jobResult) {
            long size = jobResult.answer().memoryBytes();
            Set<UUID> gone = new HashSet<>(jobResult.work().gone());
            gone.removeIf(incomplete);
            if (!gone.isEmpty()) {
                fail(new BlocksGoneException(gone));
                return;
            }
            if (!jobResult.work().unreadable().isEmpty()
                    && !job().scope().expired().stream().allMatch(incomplete)) {
                fail(new BlocksGoneException(Set.of()));
                return;
            }
            // The floor only rises, until the run has stopped and forgets it.
            long floor = floorNanos();
            if (!stopped) {
                cache.put(job(), jobResult, floor);
            }
            lock.lock();
            try {
                if (!jobResult.work().unreadable().isEmpty() && number < plan.attempts()) {
                    repeat(number + 1);
                } else if (!stopped) {
                    keepOrDefer(jobResult, size);
                    largestBytes = Math.max(largestBytes, size);
                }
                underWay.remove(this);
                changed.signalAll();
            } finally {
                lock.unlock();
            }
        }

        /** Never blocks for memory, because earlier jobs may need this querier. */
        private void keepOrDefer(JobResult jobResult, long size) {
            long counted = size < MIN_COUNTED_BYTES || isFirst() ? 0 : size;
            if (counted == 0 || memory.tryAcquireUnmerged(counted)) {
                result = jobResult;
                bytes = size;
                countedBytes = counted;
                finished.add(this);
                unmergedBytes += size;
            } else {
                Attempt later = new Attempt(position, job, number, new HashSet<>());
                later.deferred = true;
                again.add(later);
                retried++;
            }
        }

        private void repeat(int attempt) {
            if (!stopped) {
                retried++;
                if (job().isSplittable()) {
                    split(1, attempt, tried);
                } else {
                    again.add(new Attempt(position, job, attempt, tried));
                }
            }
        }

        private void split(int most, int attempt, Set<JobQueue.Connection> avoided) {
            List<PlannedJob> parts = job.split(most);
            jobs += parts.size() - 1;
            int following = position.following + job.pieces();
            for (PlannedJob part : parts) {
                following -= part.pieces();
                Position ofPart = new Position(position.index, following);
                again.add(new Attempt(ofPart, part, attempt, new HashSet<>(avoided)));
            }
        }

        private boolean isMendedBySplit(Throwable cause) {
            return job().isSplittable()
                    && (cause instanceof SplitJobException
                            || cause instanceof AnswerTooLargeException);
        }

        @Override
        public void fail(Throwable cause) {
            lock.lock();
            try {
                underWay.remove(this);
                if (!stopped && isMendedBySplit(cause)) {
                    int most = cause instanceof SplitJobException s ? s.partitionsPerJob() : 1;
                    split(most, number, Set.of());
                } else if (!stopped) {
                    failure = cause;
                    stopped = true;
                }
                changed.signalAll();
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void lost(String reason) {
            if (number >= plan.attempts()) {
                fail(new LostJobException(number, reason));
                return;
            }
            giveToAnother(number + 1);
        }

        @Override
        public void returned() {
            giveToAnother(number);
        }

        private void giveToAnother(int attempt) {
            lock.lock();
            try {
                underWay.remove(this);
                repeat(attempt);
                changed.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    // ---- merging ----

    /**
     * Merges results until all jobs are done.
     *
     * @param merged called after each result, and now and then while there is none
     * @throws CancellationException if nobody waits for the answer any more
     * @throws QueryTimeoutException if the query's time is over
     * @throws BlocksGoneException if blocks were deleted before they were read
     */
    void await(JobQueue.Admission admission, Runnable merged) throws InterruptedException {
        admission.add(this);
        try {
            while (released < pending.length) {
                merge(plan.rampUp().patience().toNanos(), merged);
                plan.rampUp().waited();
                release();
            }
            do {
                merge(Long.MAX_VALUE, merged);
            } while (repeatPruned());
        } finally {
            stop();
            admission.remove(this);
            awaitJobsOnView();
        }
    }

    /** Merges results for some time, or until there will be no more of the released jobs. */
    private void merge(long nanos, Runnable merged) throws InterruptedException {
        long began = System.nanoTime();
        for (long left = nanos; left > 0; left = nanos - (System.nanoTime() - began)) {
            Attempt attempt = take(Math.min(left, REPORT_NANOS));
            if (attempt == null) {
                if (left <= REPORT_NANOS || isDrained()) {
                    return;
                }
                merged.run();
                continue;
            }
            if (hasMore()) {
                // There may be room for further results.
                queue.wakeUp();
            }
            JobResult result = attempt.result;
            if (attempt.cached != null) {
                result = attempt.cached.resultFor(attempt.job().task());
                query.explanation().cached(attempt.job);
                if (attempt.cached.floorNanos() != 0) {
                    pruned.add(attempt);
                }
            }
            plan.merge().accept(attempt.job, result);
            plan.rampUp().merged(attempt.job);
            release();
            query.explanation().done(attempt.job, result.work());
            merged.run();
        }
    }

    /**
     * Has queriers do the jobs whose cached results lack traces that this search would still take.
     * That is rare: the traces that raised the floor then are mostly still there.
     *
     * @return whether there are any
     */
    private boolean repeatPruned() {
        long floor = plan.floorNanos().getAsLong();
        List<Attempt> lacking =
                pruned.stream()
                        .filter(hit -> Long.compareUnsigned(hit.cached.floorNanos(), floor) > 0)
                        .filter(hit -> plan.needed().test(hit.job))
                        .toList();
        pruned.clear();
        if (lacking.isEmpty()) {
            return false;
        }
        lock.lock();
        try {
            for (Attempt hit : lacking) {
                again.add(new Attempt(hit.position, hit.job, 1, new HashSet<>()));
                pending[hit.position.index]++;
                jobs++;
            }
        } finally {
            lock.unlock();
        }
        queue.wakeUp();
        return true;
    }

    /** Lets further jobs begin, if the ramp-up says so. */
    private void release() {
        int jobsToRelease = Math.min(plan.rampUp().released(), pending.length);
        if (jobsToRelease == released) {
            return;
        }
        lock.lock();
        try {
            released = jobsToRelease;
        } finally {
            lock.unlock();
        }
        queue.wakeUp();
    }

    /**
     * The next result to merge; null once there will be none any more of the released jobs, or after
     * some time.
     */
    private Attempt take(long nanos) throws InterruptedException {
        long left = nanos;
        lock.lock();
        try {
            while (true) {
                if (failure != null) {
                    throw unchecked(failure);
                }
                Attempt attempt = mergeable();
                if (attempt != null) {
                    return attempt;
                }
                if (isDrained()) {
                    return null;
                }
                query.check();
                if (left <= 0) {
                    return null;
                }
                long wait = Math.min(left, CHECK_NANOS);
                left -= wait - changed.awaitNanos(wait);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Whether all released jobs have succeeded, and are merged. */
    private boolean isDrained() {
        lock.lock();
        try {
            return failure == null
                    && next == released
                    && underWay.isEmpty()
                    && again.isEmpty()
                    && finished.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    private boolean hasMore() {
        lock.lock();
        try {
            return next < released || !again.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    private Attempt mergeable() {
        while (nextInOrder < pending.length && pending[nextInOrder] == 0) {
            nextInOrder++;
        }
        Attempt first = finished.peek();
        if (first == null || plan.inOrder() && !isNext(first)) {
            return null;
        }
        finished.remove();
        unmergedBytes -= first.bytes;
        memory.releaseUnmerged(first.countedBytes);
        pending[first.position.index] -= first.job.pieces();
        unmergedHits -= first.cached == null ? 0 : 1;
        JobWork done = first.cached == null ? first.result.work() : first.cached.work();
        work = work.plus(done);
        unreadable.addAll(done.unreadable());
        if (done.unreadable().isEmpty()) {
            completed++;
        }
        return first;
    }

    private boolean isNext(Attempt attempt) {
        return attempt.position.index == nextInOrder
                && attempt.position.following + attempt.job.pieces() == pending[nextInOrder];
    }

    /**
     * The earliest time from which on everything has been merged: the end of the newest job that is
     * not; {@link Long#MIN_VALUE} once all are. Unix nanoseconds.
     */
    long completeFromNanos() {
        lock.lock();
        try {
            long from = Long.MIN_VALUE;
            for (int i = 0; i < pending.length; i++) {
                if (pending[i] > 0) {
                    from = Math.max(from, plan.jobs().get(i).endNanos());
                }
            }
            return from;
        } finally {
            lock.unlock();
        }
    }

    /** What has been merged so far; jobs of it were completed. */
    Progress progress() {
        lock.lock();
        try {
            return new Progress(jobs, completed, work.withUnreadable(List.copyOf(unreadable)));
        } finally {
            lock.unlock();
        }
    }

    /** How many times a job was done again. */
    int retried() {
        lock.lock();
        try {
            return retried;
        } finally {
            lock.unlock();
        }
    }

    /** How far a run is. */
    record Progress(int jobs, int completedJobs, JobWork work) {}

    private void stop() {
        List<Runnable> listeners;
        lock.lock();
        try {
            stopped = true;
            listeners = underWay.stream().map(attempt -> attempt.onCancel).toList();
            // Jobs that end later must not keep recent data or the answer in memory until then.
            plan = Plan.OVER;
            again.clear();
            finished.forEach(attempt -> memory.releaseUnmerged(attempt.countedBytes));
            finished.clear();
        } finally {
            lock.unlock();
        }
        listeners.forEach(Runnable::run);
    }

    /**
     * The view of recent data is let go after this, so no job may look at it any more. A read of a
     * stored block may hang for minutes: such jobs end when they do, and nobody takes their result.
     */
    private void awaitJobsOnView() {
        lock.lock();
        try {
            while (underWay.stream().anyMatch(attempt -> attempt.job().scope().isOfView())) {
                changed.awaitUninterruptibly();
            }
        } finally {
            lock.unlock();
        }
    }

    private static RuntimeException unchecked(Throwable failure) {
        return switch (failure) {
            case RuntimeException e -> e;
            case Error e -> throw e;
            default -> new IllegalStateException(failure);
        };
    }
}
