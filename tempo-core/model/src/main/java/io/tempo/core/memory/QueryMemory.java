package io.tempo.core.memory;

import io.tempo.core.model.TenantId;
import io.tempo.core.tasks.RateLimitedLogger;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Divides among queries what the other uses leave of a {@link MemoryPool}. Thread-safe.
 *
 * <p>Answers and results have fixed limits. An answer without room waits for older queries, and the
 * oldest may exceed the limit by the size of one answer. Jobs get the rest. They learn their size
 * while they read, so they wait while they hold memory. That cannot deadlock: jobs stay within the
 * share of their {@link MemoryCategory}, except for one, the <em>leader</em>, which may take all
 * that is free and so always ends. When memory is short:
 *
 * <ol>
 *   <li>caches shrink;
 *   <li>jobs wait, in the order of {@link QueryAccount#rank};
 *   <li>waiting jobs give their memory to the leader, and start again;
 *   <li>if the leader still does not fit, the largest query is ended.
 * </ol>
 *
 * <p>A leader makes way for another when it releases memory, which it does after each table. A job
 * that has started again does so only at its end. Otherwise two jobs with several tables could take
 * the memory from each other forever.
 *
 * <p>A slow job may hold its memory for minutes. So a short query that has waited for half a second
 * {@linkplain #overtakeSlowJob takes it away}.
 */
public final class QueryMemory {

    /** A tenant or query may hold this many times the memory that it leaves to the others. */
    private static final int RATIO = 3;

    /** The share of the pool that jobs get even if all accounts are full. */
    private static final double LEAST_FOR_JOBS = 1.0 / 6;

    /**
     * The share of the pool that the leader gets even if all accounts are full. It then runs alone.
     */
    private static final double LEAST_FOR_LEADER = 1.0 / 2;

    /**
     * If all queries together hold less than this share of the pool, they are not the reason for a
     * full heap.
     */
    private static final double BLAMELESS = 1.0 / 4;

    /** An answer below this fraction (1/n) of the limit for answers does not yield to ingest. */
    private static final int SMALL_ANSWER = 16;

    private static final long CANCELLATION_CHECK_MILLIS = 100;

    private static final Comparator<Request> ORDER =
            Comparator.<Request>comparingLong(request -> request.rank)
                    .thenComparingLong(request -> request.job.number);

    private final MemoryPool pool;
    private final MemoryAccount answers;
    private final MemoryAccount results;
    private final long originNanos = System.nanoTime();
    private final RateLimitedLogger warnings = new RateLimitedLogger(QueryMemory.class);
    private final AtomicLong jobBytes = new AtomicLong();

    // Guarded by this.
    private final long[] held = new long[MemoryCategory.values().length];
    private final Map<String, Long> answersByTenant = new HashMap<>();
    private final SequencedSet<QueryAccount> running = new LinkedHashSet<>();
    private final List<Request> waiting = new ArrayList<>();
    private final Set<MemoryReservation> scans = new LinkedHashSet<>();
    private MemoryReservation leader;
    private long endedQueries;

    /** Whether the leader runs although the real heap is full. */
    private boolean leaderMayRun;

    /** A job's request to resize its reservation. */
    private static final class Request {
        final MemoryReservation job;
        final MemoryCategory category;
        final long bytes;
        final CountDownLatch decided = new CountDownLatch(1);
        boolean granted;
        boolean overtakes;

        /** A copy of the query's rank, so that it does not change during a sort. */
        long rank;

        Request(MemoryReservation job, MemoryCategory category, long bytes) {
            this.job = job;
            this.category = category;
            this.bytes = bytes;
            this.rank = job.query.rank();
        }

        boolean isDecided() {
            return decided.getCount() == 0;
        }
    }

    QueryMemory(MemoryPool pool, MemoryAccount answers, MemoryAccount results) {
        this.pool = pool;
        this.answers = answers;
        this.results = results;
    }

    /** Opens the account of a query that begins now. */
    public synchronized QueryAccount open(String tenant) {
        QueryAccount query = new QueryAccount(this, tenant, System.nanoTime() - originNanos);
        running.add(query);
        return query;
    }

    synchronized void closed(QueryAccount query) {
        running.remove(query);
        notifyAll();
    }

    /** The pool whose memory it divides. */
    public MemoryPool pool() {
        return pool;
    }

    /** The account of all answers, for those that are made without a query. */
    public MemoryAccount answers() {
        return answers;
    }

    /** The usual limit of one answer, in bytes. It does not depend on the load. */
    public long maxAnswerBytes() {
        return answers.limit() / 2;
    }

    /** The limit of an answer while it is the only one. */
    public long maxSoleAnswerBytes() {
        return Math.max(answers.limit(), pool.capacity() / 3);
    }

    /** Bytes that all queries hold. */
    public long used() {
        return answers.used() + results.used() + jobBytes();
    }

    long jobBytes() {
        return jobBytes.get();
    }

    synchronized long endedQueries() {
        return endedQueries;
    }

    public synchronized boolean hasQueries() {
        return !running.isEmpty();
    }

    synchronized boolean trySet(MemoryReservation user, long bytes) {
        long more = bytes - user.bytes;
        if (more > 0 && !hasRoom(user, more)) {
            return false;
        }
        force(user, bytes);
        return true;
    }

    synchronized boolean awaitAnswer(MemoryReservation answer, long bytes, Runnable check) {
        while (!trySet(answer, bytes)) {
            if (!running.contains(answer.query) || running.getFirst().equals(answer.query)) {
                long most = Math.max(maxSoleAnswerBytes(), answers.limit() + maxAnswerBytes());
                if (answers.used() - answer.bytes + bytes > most) {
                    return answers.refuse();
                }
                force(answer, bytes);
                return true;
            }
            check.run();
            answer.query.check();
            try {
                wait(CANCELLATION_CHECK_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException("the query was cancelled");
            }
        }
        return true;
    }

    private boolean hasRoom(MemoryReservation user, long more) {
        QueryAccount query = user.query;
        long own = query.held(user.category);
        return switch (user.category) {
            case ANSWER -> {
                long ofHolder =
                        query.tenant.equals(TenantId.SINGLE_TENANT.value())
                                ? own
                                : answersByTenant.getOrDefault(query.tenant, 0L);
                boolean fitsPool =
                        own + more <= answers.limit() / SMALL_ANSWER
                                || more <= pool.unreserved() - jobBytes();
                yield (fitsPool && answers.hasShare(more, ofHolder, RATIO))
                        || (answers.used() == own && own + more <= maxSoleAnswerBytes());
            }
            case RESULT -> results.hasShare(more, own, RATIO);
            case FETCH, SCAN, LOOKUP ->
                    fits(new Request(user, user.category, user.bytes + more), room());
        };
    }

    synchronized void force(MemoryReservation user, long bytes) {
        boolean shrinks = bytes < user.bytes;
        set(user, user.category, bytes);
        if (shrinks && user.category.isJob()) {
            leader = user.equals(leader) && !user.staysLeader ? null : leader;
            rebalance();
        }
    }

    synchronized void markRestarted(MemoryReservation job) {
        job.staysLeader = true;
    }

    synchronized void release(MemoryReservation user) {
        force(user, 0);
        if (user.equals(leader)) {
            leader = null;
            rebalance();
        }
    }

    private void set(MemoryReservation user, MemoryCategory category, long bytes) {
        long more = bytes - user.bytes;
        held[user.category.ordinal()] -= user.bytes;
        user.query.add(user.category, -user.bytes);
        user.category = category;
        user.bytes = bytes;
        held[category.ordinal()] += bytes;
        user.query.add(category, bytes);
        if (bytes > 0 && category.isJob() && category != MemoryCategory.LOOKUP) {
            scans.add(user);
        } else {
            scans.remove(user);
        }
        switch (category) {
            case ANSWER -> {
                answers.add(more);
                answersByTenant.merge(user.query.tenant, more, Long::sum);
                answersByTenant.remove(user.query.tenant, 0L);
            }
            case RESULT -> results.add(more);
            case FETCH, SCAN, LOOKUP -> jobBytes.addAndGet(more);
        }
    }

    void awaitSet(
            MemoryReservation job,
            MemoryCategory category,
            long bytes,
            Runnable beforeWaiting,
            BooleanSupplier cancelled) {
        if (!category.isJob() || bytes <= 0) {
            throw new IllegalArgumentException(
                    "expected a job's category and size, got " + category + " and " + bytes);
        }
        Request request = new Request(job, category, bytes);
        try {
            synchronized (this) {
                waiting.add(request);
                rebalance();
            }
            if (!request.isDecided()) {
                beforeWaiting.run();
                await(request, cancelled);
            }
        } finally {
            withdraw(request);
        }
        job.query.check();
        if (!request.granted) {
            job.isRevoked = true;
            throw new CancellationException("another job needs the memory");
        }
        pool.makeRoom();
    }

    private void await(Request request, BooleanSupplier cancelled) {
        long began = System.nanoTime();
        try {
            while (!cancelled.getAsBoolean()) {
                if (request.decided.await(CANCELLATION_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
                if (request.job.query.isShort()
                        && System.nanoTime() - began >= QueryAccount.SHORT_NANOS) {
                    overtakeSlowJob(request);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new CancellationException("the query was cancelled");
    }

    /**
     * Revokes the memory of the largest job of the slow queries, and lets a request have it first.
     * The most urgent of these jobs keeps its memory, so that slow queries end too.
     */
    private synchronized void overtakeSlowJob(Request request) {
        Optional<Request> largest =
                scans.stream()
                        .filter(job -> job.query.isSlow() && !job.isRevoked)
                        .map(job -> new Request(job, job.category, job.bytes))
                        .sorted(ORDER)
                        .skip(1)
                        .max(
                                Comparator.<Request>comparingLong(job -> job.bytes)
                                        .thenComparing(ORDER));
        if (largest.isPresent() && !request.isDecided()) {
            largest.get().job.isRevoked = true;
            request.overtakes = true;
            rebalance();
        }
    }

    private synchronized void withdraw(Request request) {
        if (!request.granted) {
            waiting.remove(request);
            leader = request.job.equals(leader) ? null : leader;
            rebalance();
        }
    }

    /** Decides the requests that can be decided now. */
    synchronized void rebalance() {
        if (waiting.isEmpty()) {
            return;
        }
        waiting.forEach(r ->
                r.rank =
                        r.job.equals(leader)
                                ? Long.MIN_VALUE
                                : r.overtakes ? Long.MIN_VALUE + 1 : r.job.query.rank());
        waiting.sort(ORDER);
        long room = room();
        leaderMayRun &= pool.isHeapFull();
        boolean scansWait = pool.isHeapFull() && !leaderMayRun;
        // Or else slow jobs would take back each piece of what is revoked for a short query.
        boolean slowJobsWait = false;
        for (Request request : waiting) {
            if (request.isDecided() || request.job.query.isEnded()) {
                request.decided.countDown();
            } else if (request.category == MemoryCategory.LOOKUP
                    || !(scansWait || (slowJobsWait && request.job.query.isSlow()))) {
                boolean waits = !tryGrant(request, room);
                scansWait |= waits && request.job.equals(leader);
                slowJobsWait |= waits && request.overtakes;
            }
        }
        waiting.removeIf(Request::isDecided);
    }

    /**
     * Grants a request if it fits. The first request that exceeds its share becomes the leader, if
     * there is none.
     */
    private boolean tryGrant(Request request, long room) {
        if (leader == null && !fits(request, room)) {
            leader = request.job;
        }
        if (fits(request, room)) {
            set(request.job, request.category, request.bytes);
            request.granted = true;
            request.decided.countDown();
        } else if (request.job.equals(leader)) {
            makeRoomForLeader(request, leaderRoom(room));
        }
        return request.granted;
    }

    /** Returns the bytes that are available to all jobs together. */
    private long room() {
        return Math.max((long) (pool.capacity() * LEAST_FOR_JOBS), pool.unreserved());
    }

    private long leaderRoom(long room) {
        return Math.max(room, (long) (pool.capacity() * LEAST_FOR_LEADER));
    }

    private boolean fits(Request request, long room) {
        long all = jobBytes() - request.job.bytes + request.bytes;
        if (request.job.equals(leader)) {
            return all <= leaderRoom(room);
        }
        MemoryCategory category = request.category;
        long others =
                held[category.ordinal()] - heldBy(request.job, category) - heldBy(leader, category);
        return all <= room
                && others + request.bytes <= room * category.share
                && (category == MemoryCategory.LOOKUP
                        || !(pool.isHeapFull() || pool.areScansThrottled()));
    }

    private static long heldBy(MemoryReservation job, MemoryCategory category) {
        return job != null && job.category == category ? job.bytes : 0;
    }

    /**
     * Frees memory for the leader. Only waiting jobs can block it permanently, since running ones
     * finish or start to wait.
     */
    private void makeRoomForLeader(Request request, long room) {
        if (request.bytes > pool.capacity()) {
            end(leader.query, MemoryRefusedException.tooLarge());
        } else if (request.bytes > room) {
            long wanted = leader.query.bytes() - leader.bytes + request.bytes;
            // One at a time: what an ended query is about to release may be enough.
            if (running.stream()
                    .noneMatch(query -> query.isEnded() && query.held(MemoryCategory.ANSWER) > 0)) {
                end(
                        largest().filter(query -> query.bytes() > wanted).orElse(leader.query),
                        shortOfMemory());
            }
        } else {
            long left = room - request.bytes;
            for (Request other : waiting) {
                if (!other.equals(request) && !other.isDecided() && other.job.bytes > 0) {
                    left -= other.job.bytes;
                    if (left < 0) {
                        other.decided.countDown();
                    }
                }
            }
        }
    }

    /**
     * The real heap is still full. Waiting jobs give up their memory, since they may hold more than
     * they have reserved. If queries hold little, their jobs go on one at a time. Otherwise, as a
     * last resort, the largest query is ended.
     */
    synchronized void relieve() {
        List<Request> holding = waiting.stream().filter(request -> request.job.bytes > 0).toList();
        leaderMayRun = used() < pool.capacity() * BLAMELESS;
        if (holding.size() > 1) {
            holding.stream().skip(1).forEach(request -> request.decided.countDown());
        } else if (!leaderMayRun) {
            MemoryRefusedException reason =
                    running.size() == 1 ? MemoryRefusedException.tooLarge() : shortOfMemory();
            largest().ifPresent(query -> end(query, reason));
        }
        rebalance();
    }

    private Optional<QueryAccount> largest() {
        return running.stream()
                .filter(query -> !query.isEnded())
                .max(Comparator.comparingLong(QueryAccount::bytes));
    }

    private static MemoryRefusedException shortOfMemory() {
        return MemoryRefusedException.overloaded(
                "the server is short of memory, and this was its largest query");
    }

    private void end(QueryAccount query, MemoryRefusedException reason) {
        query.end(reason);
        endedQueries++;
        waiting.stream().filter(r -> r.job.query.equals(query)).forEach(r -> r.decided.countDown());
        warnings.warn(
                "ended",
                "Memory is short: cancelling a query of tenant {} that holds {} MiB. Raise -Xmx if"
                        + " this happens often",
                query.tenant,
                query.bytes() >> 20);
    }
}
