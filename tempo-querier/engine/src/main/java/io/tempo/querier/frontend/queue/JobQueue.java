package io.tempo.querier.frontend.queue;

import static io.tempo.core.memory.QueryAccount.SHORT_NANOS;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;

import io.tempo.core.peers.RendezvousHash;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.QuerierAffinity;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * Dispatches jobs to queriers as soon as one has room. Tenants take turns, however many queries and
 * jobs each of them has ({@link FairQueryScheduler}). A job goes to its preferred querier ({@link
 * QuerierAffinity}) if that has room, and otherwise to the least busy one. A retried job goes to
 * another querier, if there is one. The queue stores no jobs: it asks a query's {@link Source} for
 * the next one when a querier has room, so a finished or cancelled query leaves nothing behind.
 *
 * <p>Slow jobs may take all of a querier's slots. For a query without a running job, only the jobs
 * that started in the last half second count as taking a slot, so it gets an <em>extra</em> job
 * there. If the query is short, which only its processor time can show, the querier or the
 * live-store interrupts the slow jobs for it.
 *
 * <p>The queue has no threads. Jobs are dispatched by the thread that adds a query, reports the
 * outcome of a job, or connects a querier. Only one thread at a time looks for the next job; a
 * thread that arrives meanwhile sets a flag, which makes the first look again.
 *
 * <p>The monitor guards the fields and nothing else: sources and queriers are only called without
 * it, so they may call the queue, and hold locks of their own while they do. Thread-safe.
 */
public final class JobQueue implements AutoCloseable {

    /**
     * A querier is overloaded if it has this many jobs more than twice those of the least busy one.
     * The hashes alone seldom spread jobs so unevenly, so it is probably slow.
     */
    private static final int OVERLOAD_JOBS = 8;

    /** The limit on a tenant's extra jobs. Each takes a thread, and may turn out to be slow too. */
    private static final int MAX_EXTRA_JOBS_PER_TENANT = 32;

    private final int maxOutstandingPerTenant;
    private final FrontendMetrics metrics;
    private final Multiset<String> outstanding = HashMultiset.create();
    private final Multiset<String> extraJobs = HashMultiset.create();
    private final FairQueryScheduler turns = new FairQueryScheduler();

    /** The running jobs that have not turned out to be slow, the oldest first. */
    private final SequencedSet<RunningJob> recentJobs = new LinkedHashSet<>();

    private final List<Connection> queriers = new ArrayList<>();
    private int firstQuerier;
    private int slots;
    private boolean closed;

    /** Whether a thread is looking for the next job. */
    private boolean isDispatching;

    /** Whether something has changed since that thread began to look. */
    private boolean hasChanged;

    /** Supplies the jobs of one query. */
    public interface Source {

        /**
         * Returns the next job for which there is {@code room}, or null if there is none now; must
         * not block. It is called by one thread at a time, possibly once more after the source was
         * removed. Call {@link JobQueue#wakeUp} when there is a job again, unless that is because
         * of a job's outcome.
         */
        Offer next(Room room);

        /** How many jobs it could hand out now if queriers had room. */
        default int waitingJobs() {
            return 0;
        }
    }

    /**
     * A snapshot of the queriers, taken when a thread begins to look for a job.
     *
     * @param connected all connected queriers
     * @param free the queriers that can take another job, in order of preference
     * @param freeForScans the queriers that can take a {@linkplain Job#isScan scan}, in the same
     *     order
     * @param overloaded the queriers that are so much busier than another that no job prefers them
     */
    public record Room(
            List<Connection> connected,
            List<Connection> free,
            List<Connection> freeForScans,
            Set<Connection> overloaded,
            QuerierHashSelector keys) {

        Room(
                List<Connection> connected,
                List<Connection> free,
                List<Connection> freeForScans,
                Set<Connection> overloaded) {
            this(connected, free, freeForScans, overloaded, keysOf(connected));
        }

        /**
         * Returns whether some querier can take a job. A retried job waits for a querier that has
         * not had it, as long as one is connected.
         */
        public boolean isFor(boolean scan, Set<Connection> tried) {
            return choose(scan, tried) != null;
        }

        /** Whether a new job has no choice of queriers, or the one that it prefers can take it. */
        public boolean suits(boolean scan, OptionalLong affinity) {
            return connected.size() < 2
                    || affinity.isEmpty()
                    || preferred(scan, affinity).isPresent();
        }

        private Optional<Connection> preferred(boolean scan, OptionalLong affinity) {
            if (affinity.isEmpty() || connected.isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(connected.get(keys.preferredFor(affinity.getAsLong())))
                    .filter((scan ? freeForScans : free)::contains)
                    .filter(querier -> !overloaded.contains(querier));
        }

        private Connection choose(Offer offer) {
            return preferred(offer.scan, offer.affinity)
                    .filter(_ -> offer.tried.isEmpty())
                    .orElseGet(() -> choose(offer.scan, offer.tried));
        }

        private Connection choose(boolean scan, Set<Connection> tried) {
            boolean all = tried.containsAll(connected);
            for (Connection querier : scan ? freeForScans : free) {
                if (all || !tried.contains(querier)) {
                    return querier;
                }
            }
            return null;
        }
    }

    /**
     * A job that is to be given to a querier, for which there {@linkplain Room#isFor is room}.
     *
     * @param scan whether it is a {@linkplain Job#isScan scan}
     * @param tried queriers that have been given the job before; the one that gets it now is added
     * @param affinity the job's {@link QuerierAffinity}
     */
    public record Offer(
            Assignment job, boolean scan, Set<Connection> tried, OptionalLong affinity) {

        public Offer(Assignment job, boolean scan, Set<Connection> tried) {
            this(job, scan, tried, OptionalLong.empty());
        }
    }

    /**
     * A job that was given to a querier, which must report one outcome: {@link #succeed}, {@link
     * #fail}, {@link #lost} or {@link #returned}. Thread-safe.
     */
    public interface Assignment {

        Job job();

        JobControl control();

        /**
         * Registers a listener that is called when the job's result is no longer wanted, or at once
         * if that is already so. The outcome must still be reported, when the querier has room for
         * another job.
         */
        void onCancel(Runnable listener);

        /** Reports that the job has succeeded. */
        void succeed(JobResult result);

        /**
         * Reports that the job has failed. The query then fails, unless splitting the job helps.
         */
        void fail(Throwable cause);

        /**
         * Reports that the querier has disconnected or not responded. The job is retried on another
         * one, a limited number of times.
         */
        void lost(String reason);

        /**
         * Reports that the querier has not run the job, through no fault of the job. Another
         * querier runs it.
         */
        void returned();
    }

    /** Runs jobs: a remote querier, or threads of this process. */
    public interface Worker {

        /**
         * Accepts a job; must not block. Apart from extra jobs, a worker never has more jobs than
         * slots.
         *
         * @return false if it takes no more jobs, neither this one nor any other
         */
        boolean give(Assignment job);

        /** Tells the worker that it will get no further jobs. */
        void dismiss();

        /**
         * Returns the worker's name, from which all query-frontends derive the jobs that prefer it.
         */
        default String name() {
            return "";
        }
    }

    /**
     * Creates an empty queue.
     *
     * @param maxOutstandingPerTenant the limit on a tenant's running and waiting queries; more are
     *     refused
     */
    public JobQueue(int maxOutstandingPerTenant, FrontendMetrics metrics) {
        this.maxOutstandingPerTenant = maxOutstandingPerTenant;
        this.metrics = metrics;
        metrics.watchWaitingJobs(this::waitingJobs);
    }

    private int waitingJobs() {
        List<FairQueryScheduler.Turn> queries;
        synchronized (this) {
            queries = turns.inOrder();
        }
        return queries.stream().mapToInt(query -> query.source().waitingJobs()).sum();
    }

    /**
     * Admits a query of a tenant; close what this returns when it has ended.
     *
     * @throws QueueFullException if the tenant has too many already
     */
    public synchronized Admission admit(String tenant) {
        if (outstanding.count(tenant) >= maxOutstandingPerTenant) {
            metrics.discarded(tenant);
            throw new QueueFullException();
        }
        outstanding.add(tenant);
        metrics.queueLength(tenant, outstanding.count(tenant));
        return new Admission(tenant);
    }

    /** A query that has been admitted to the queue. */
    public final class Admission implements AutoCloseable {
        private final String tenant;
        private final FairQueryScheduler.Usage usage = new FairQueryScheduler.Usage();

        private Admission(String tenant) {
            this.tenant = tenant;
        }

        /** Adds a source of jobs. */
        public void add(Source source) {
            synchronized (JobQueue.this) {
                turns.add(tenant, source, usage);
            }
            wakeUp();
        }

        /** Removes a source of jobs. */
        public void remove(Source source) {
            synchronized (JobQueue.this) {
                turns.remove(tenant, source);
            }
        }

        @Override
        public void close() {
            synchronized (JobQueue.this) {
                outstanding.remove(tenant);
                metrics.queueLength(tenant, outstanding.count(tenant));
            }
        }
    }

    /**
     * Connects a querier, which is given jobs from now on.
     *
     * @param slots how many jobs the worker runs at a time
     * @param scans how many of these may be {@linkplain Job#isScan scans}
     * @param waitingScans further scans that it takes, which mostly wait for a bucket
     */
    public Connection connect(int slots, int scans, int waitingScans, Worker worker) {
        Connection connection = new Connection(scans, waitingScans, worker);
        String name = worker.name();
        boolean tooLate;
        synchronized (this) {
            tooLate = closed;
            if (!tooLate) {
                connection.name = name;
                connection.key = unusedKey(name);
                queriers.add(connection);
                connection.setSlots(slots);
            }
        }
        if (tooLate) {
            worker.dismiss();
        } else {
            wakeUp();
        }
        return connection;
    }

    /**
     * Returns a key for a querier that no other has. Queriers on one host have the same name,
     * unless their IDs are configured.
     */
    private long unusedKey(String name) {
        Set<Long> used = queriers.stream().map(querier -> querier.key).collect(Collectors.toSet());
        long key = RendezvousHash.key(name);
        for (int n = 2; used.contains(key); n++) {
            key = RendezvousHash.key(name + '#' + n);
        }
        return key;
    }

    private static QuerierHashSelector keysOf(List<Connection> some) {
        return new QuerierHashSelector(some.stream().mapToLong(querier -> querier.key).toArray());
    }

    /** The names of the queriers that take jobs. */
    public synchronized List<String> querierNames() {
        return queriers.stream().filter(each -> each.slots > 0).map(each -> each.name).toList();
    }

    /** The queriers that take jobs. */
    public synchronized QuerierHashSelector querierKeys() {
        return keysOf(queriers.stream().filter(each -> each.slots > 0).toList());
    }

    /**
     * The connection of a querier that takes jobs; {@link #close} it when the querier leaves.
     * Thread-safe.
     */
    public final class Connection implements AutoCloseable {
        private final int scans;
        private final int waitingScans;
        private final Worker worker;
        private String name;
        private long key;
        private int slots;

        /** The querier's jobs, other than the extra ones. */
        private final Load regular = new Load();

        /** The querier's jobs in {@link JobQueue#recentJobs}. */
        private final Load recent = new Load();

        private int busy;

        private Connection(int scans, int waitingScans, Worker worker) {
            this.scans = scans;
            this.waitingScans = waitingScans;
            this.worker = worker;
        }

        /**
         * Returns whether the querier has room. Scans take its regular slots only when those for
         * waiting scans are full.
         */
        private boolean hasRoom(Load load, boolean scan) {
            boolean hasFreeSlot = load.jobs - Math.min(load.scans, waitingScans) < slots;
            return scan
                    ? load.scans < waitingScans || hasFreeSlot && load.scans - waitingScans < scans
                    : hasFreeSlot;
        }

        private boolean hasRoom(boolean scan, boolean mayBeExtra) {
            return hasRoom(regular, scan) || mayBeExtra && hasRoom(recent, scan);
        }

        private int scanSlots() {
            return slots == 0 ? 0 : Math.min(slots, scans) + waitingScans;
        }

        /**
         * Sets how many jobs the querier can run at a time from now on; it may have more at the
         * moment.
         */
        public void resize(int count) {
            synchronized (JobQueue.this) {
                if (!queriers.contains(this)) {
                    return;
                }
                setSlots(count);
            }
            wakeUp();
        }

        private void setSlots(int count) {
            JobQueue.this.slots += count - slots;
            slots = count;
            metrics.connectedSlots(JobQueue.this.slots);
        }

        private int compareLoad(Connection other) {
            return Long.compare((long) busy * other.slots, (long) other.busy * slots);
        }

        private void ended(RunningJob job) {
            long nanos = System.nanoTime() - job.began;
            synchronized (JobQueue.this) {
                turns.ended(job.turn, nanos);
                busy--;
                if (job.isExtra) {
                    extraJobs.remove(job.turn.tenant());
                } else {
                    regular.add(job, -1);
                }
                if (recentJobs.remove(job)) {
                    recent.add(job, -1);
                }
            }
            metrics.jobEnded(nanos);
            wakeUp();
        }

        /**
         * Stops assigning jobs to the querier. The outcomes of its current jobs must still be
         * reported.
         */
        @Override
        public void close() {
            synchronized (JobQueue.this) {
                if (!queriers.remove(this)) {
                    return;
                }
                setSlots(0);
            }
            // A job may have been waiting for this querier, because all others had tried it.
            wakeUp();
        }
    }

    /** A number of jobs, and how many of them are scans. */
    private static final class Load {
        private int jobs;
        private int scans;

        void add(RunningJob job, int count) {
            jobs += count;
            scans += job.isScan ? count : 0;
        }
    }

    /** A running job, whose outcome frees a slot for another one. */
    private static final class RunningJob implements Assignment {
        private final Assignment assignment;
        private final FairQueryScheduler.Turn turn;
        private final Connection querier;
        private final boolean isScan;
        private final boolean isExtra;
        private final long began = System.nanoTime();
        private final AtomicBoolean ended = new AtomicBoolean();

        RunningJob(Offer offer, FairQueryScheduler.Turn turn, Connection querier) {
            this.assignment = offer.job();
            this.turn = turn;
            this.querier = querier;
            this.isScan = offer.scan();
            this.isExtra = !querier.hasRoom(querier.regular, isScan);
        }

        @Override
        public Job job() {
            return assignment.job();
        }

        @Override
        public JobControl control() {
            return assignment.control();
        }

        @Override
        public void onCancel(Runnable listener) {
            assignment.onCancel(listener);
        }

        private void end(Runnable outcome) {
            try {
                outcome.run();
            } finally {
                // Count the end only once, even if an outcome that cannot be accepted is followed
                // by a failure.
                if (ended.compareAndSet(false, true)) {
                    querier.ended(this);
                }
            }
        }

        @Override
        public void succeed(JobResult result) {
            end(() -> assignment.succeed(result));
        }

        @Override
        public void fail(Throwable cause) {
            end(() -> assignment.fail(cause));
        }

        @Override
        public void lost(String reason) {
            end(() -> assignment.lost(reason));
        }

        @Override
        public void returned() {
            end(assignment::returned);
        }
    }

    /**
     * Dispatches jobs until none is left, no querier has room, or another thread is dispatching.
     * Call it also when a source that had no job may have one now.
     */
    public void wakeUp() {
        for (RunningJob next = nextJob(); next != null; next = nextJob()) {
            if (!next.querier.worker.give(next)) {
                // Close the querier first, or it would be given the same job again.
                next.querier.close();
                next.returned();
            }
        }
    }

    /**
     * Calls {@link #wakeUp} if a job has turned out to be slow. Waiting queries call this often.
     */
    public void wakeUpIfSlow() {
        if (forgetSlowJobs()) {
            wakeUp();
        }
    }

    private synchronized boolean forgetSlowJobs() {
        int before = recentJobs.size();
        while (!recentJobs.isEmpty()
                && System.nanoTime() - recentJobs.getFirst().began >= SHORT_NANOS) {
            RunningJob slow = recentJobs.removeFirst();
            slow.querier.recent.add(slow, -1);
        }
        return recentJobs.size() < before;
    }

    /** Returns the next job; null if there is none now, or another thread is looking for it. */
    private RunningJob nextJob() {
        Round round = beginDispatch();
        try {
            while (round != null) {
                RunningJob found = find(round);
                if (found != null) {
                    return found; // whoever gives it away looks again afterwards
                }
                round = nextRoundIfChanged();
            }
            return null;
        } finally {
            if (round != null) {
                endDispatch();
            }
        }
    }

    /**
     * The input of one dispatch round: the queriers with room, and the queries to ask, in order.
     *
     * @param withExtra the room of the queries in {@code entitled}
     */
    private record Round(
            Room room,
            List<FairQueryScheduler.Turn> turns,
            Room withExtra,
            Set<FairQueryScheduler.Turn> entitled) {}

    private synchronized Round beginDispatch() {
        if (isDispatching) {
            hasChanged = true;
            return null;
        }
        isDispatching = true;
        return newRound();
    }

    /**
     * Returns another round if something has changed; otherwise null, and this thread stops
     * looking.
     */
    private synchronized Round nextRoundIfChanged() {
        isDispatching = hasChanged;
        return isDispatching ? newRound() : null;
    }

    private synchronized void endDispatch() {
        isDispatching = false;
    }

    private Round newRound() {
        hasChanged = false;
        Room room = room(false);
        boolean hasSlowJobs = queriers.stream().anyMatch(each -> each.busy > each.recent.jobs);
        Room withExtra = hasSlowJobs ? room(true) : room;
        boolean isFull = withExtra.free().isEmpty() && withExtra.freeForScans().isEmpty();
        List<FairQueryScheduler.Turn> order = isFull ? List.of() : turns.inOrder();
        return new Round(
                room,
                order,
                withExtra,
                hasSlowJobs
                        ? order.stream().filter(this::mayGetExtraJob).collect(Collectors.toSet())
                        : Set.of());
    }

    private boolean mayGetExtraJob(FairQueryScheduler.Turn turn) {
        return turn.isIdle() && extraJobs.count(turn.tenant()) < MAX_EXTRA_JOBS_PER_TENANT;
    }

    /** Lists the queriers with room, the least loaded first. Equally loaded ones take turns. */
    private Room room(boolean mayBeExtra) {
        List<Connection> connected = new ArrayList<>();
        for (int i = 0; i < queriers.size() && !closed; i++) {
            Connection querier = queriers.get((firstQuerier + i) % queriers.size());
            if (querier.slots > 0) {
                connected.add(querier);
            }
        }
        List<Connection> byLoad = connected.stream().sorted(Connection::compareLoad).toList();
        return new Room(
                connected,
                byLoad.stream().filter(querier -> querier.hasRoom(false, mayBeExtra)).toList(),
                byLoad.stream().filter(querier -> querier.hasRoom(true, mayBeExtra)).toList(),
                byLoad.stream()
                        .filter(querier ->
                                querier.busy >= 2 * byLoad.getFirst().busy + OVERLOAD_JOBS)
                        .collect(Collectors.toSet()));
    }

    /**
     * Asks the queries for a job until one has it. No other thread dispatches meanwhile, so there
     * is still room for the job, unless its querier is leaving and gives it back.
     */
    private RunningJob find(Round round) {
        for (FairQueryScheduler.Turn turn : round.turns()) {
            Room room = round.entitled().contains(turn) ? round.withExtra() : round.room();
            Offer offer = turn.source().next(room);
            if (offer != null) {
                Connection querier = room.choose(offer);
                offer.tried().add(querier);
                return take(offer, turn, querier);
            }
        }
        return null;
    }

    private synchronized RunningJob take(Offer offer, FairQueryScheduler.Turn turn, Connection querier) {
        RunningJob job = new RunningJob(offer, turn, querier);
        turns.taken(turn);
        querier.busy++;
        if (job.isExtra) {
            extraJobs.add(turn.tenant());
        } else {
            querier.regular.add(job, 1);
        }
        recentJobs.add(job);
        querier.recent.add(job, 1);
        firstQuerier = (firstQuerier + 1) % Math.max(1, queriers.size());
        return job;
    }

    /** Whether no query is admitted, offers jobs, or has one under way. */
    public synchronized boolean isIdle() {
        return outstanding.isEmpty()
                && turns.isEmpty()
                && queriers.stream().allMatch(querier -> querier.busy == 0);
    }

    /** Returns how many jobs all queriers together can run at a time. */
    public synchronized int slots() {
        return slots;
    }

    /** Returns how many {@linkplain Job#isScan scans} all queriers together accept at a time. */
    public synchronized int scanSlots() {
        return queriers.stream().mapToInt(Connection::scanSlots).sum();
    }

    /** Disconnects all queriers. */
    @Override
    public void close() {
        List<Connection> left;
        synchronized (this) {
            closed = true;
            left = List.copyOf(queriers);
        }
        left.forEach(querier -> querier.worker.dismiss());
    }
}
