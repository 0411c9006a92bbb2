package io.tempo.querier.frontend;

import io.tempo.core.model.TenantId;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.querier.job.JobWork;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * One query being answered: the data as it was when the query began, its place in the queue, and
 * the memory that its answer takes, which is given back when the client has the answer. For one
 * thread.
 */
final class QuerySession implements AutoCloseable {

    /** How often a query begins, at most, because blocks were deleted before it had read them. */
    private static final int MOST_BEGINNINGS = 5;

    private static final QueryRun.Progress NOTHING = new QueryRun.Progress(0, 0, JobWork.NONE);

    private final QueryContext query;
    private final SourceOpener opener;
    private final ResultCache cache;
    private final JobQueue.Admission admission;
    private final AnswerMemory answers;
    private final QueryJournal journal;
    private final List<Sources> sources = new ArrayList<>();
    private final TreeSet<String> missing = new TreeSet<>();
    private final Set<UUID> notDeleted = new HashSet<>();
    private int beginnings = 1;
    private QueryRun.Progress ended = NOTHING;
    private QueryRun running;
    private int retried;
    private long held;
    private Throwable failure;

    private QuerySession(
            QueryContext query,
            SourceOpener opener,
            ResultCache cache,
            JobQueue.Admission admission,
            AnswerMemory answers,
            QueryJournal journal) {
        this.query = query;
        this.opener = opener;
        this.cache = cache;
        this.admission = admission;
        this.answers = answers;
        this.journal = journal;
    }

    /**
     * Opens the data of a query's tenants.
     *
     * @param answers memory for the answers of all queries
     * @throws QueueFullException if the tenant has too many queries already
     */
    static QuerySession open(
            QueryContext query,
            SourceOpener opener,
            ResultCache cache,
            JobQueue queue,
            AnswerMemory answers,
            QueryJournal journal) {
        QuerySession session =
                new QuerySession(
                        query, opener, cache, queue.admit(query.tenantName()), answers, journal);
        try {
            session.openSources();
            return session;
        } catch (RuntimeException e) {
            session.failure = e;
            session.close();
            throw e;
        }
    }

    private void openSources() {
        for (TenantId tenant : query.tenants()) {
            sources.add(opener.open(tenant));
        }
        query.explanation().opened(sources);
    }

    /** Finds an answer in the data as it was at one moment. */
    @FunctionalInterface
    interface Answering<T> {
        T answer(QuerySession session) throws InterruptedException;
    }

    /**
     * Answers the query. If blocks are deleted before they are read, all is found anew in what
     * there is then.
     */
    <T> T answer(Answering<T> answering) throws InterruptedException {
        while (true) {
            try {
                return answering.answer(this);
            } catch (BlocksGoneException e) {
                beginAnew(e.blocks());
            }
        }
    }

    private void beginAnew(Set<UUID> gone) {
        closeSources();
        failure = null;
        missing.clear();
        ended = NOTHING;
        beginnings++;
        for (TenantId tenant : query.tenants()) {
            notDeleted.addAll(opener.lookFor(tenant, gone));
        }
        openSources();
    }

    /** Whether the answer has to do without a block that lacks objects. */
    private boolean isIncomplete(UUID block) {
        return beginnings == MOST_BEGINNINGS
                || notDeleted.contains(block)
                || opener.isIncomplete(block);
    }

    private void closeSources() {
        sources.forEach(Sources::close);
        sources.clear();
    }

    List<Sources> sources() {
        return sources;
    }

    QueryContext query() {
        return query;
    }

    /** Runs jobs until all are done; {@code merged} is as for {@link QueryRun#await}. */
    void run(QueryRun.Plan plan, JobQueue queue, Consumer<QueryRun> merged)
            throws InterruptedException {
        QueryRun run = new QueryRun(plan, queue, cache, answers, query, this::isIncomplete);
        running = run;
        try {
            run.await(admission, () -> merged.accept(run));
        } catch (RuntimeException | Error | InterruptedException e) {
            failure = e;
            throw e;
        } finally {
            // What it has merged may be large: only numbers are kept.
            ended = plus(ended, run.progress());
            retried += run.retried();
            running = null;
        }
    }

    private static QueryRun.Progress plus(QueryRun.Progress a, QueryRun.Progress b) {
        TreeSet<String> unreadable = new TreeSet<>(a.work().unreadable());
        unreadable.addAll(b.work().unreadable());
        return new QueryRun.Progress(
                a.jobs() + b.jobs(),
                a.completedJobs() + b.completedJobs(),
                a.work().plus(b.work()).withUnreadable(List.copyOf(unreadable)));
    }

    /** Notes something that the answer is without. */
    void lacks(String what) {
        missing.add(what);
    }

    /** The most memory that the answer may take. */
    long maxBytes() {
        return answers.maxAnswerBytes();
    }

    /**
     * Says how much memory the answer takes by now.
     *
     * @throws AnswerTooLargeException if no answer may take so much
     * @throws QueueFullException if the answers of other queries take the rest
     */
    void hold(long bytes) {
        hold(bytes, maxBytes());
    }

    /**
     * Likewise.
     *
     * @param most what this answer may take instead of {@link #maxBytes}
     */
    void hold(long bytes, long most) {
        if (bytes <= held) {
            return;
        }
        if (bytes > most) {
            throw failed(
                    new AnswerTooLargeException(
                            "the answer exceeds the memory limit of "
                                    + most
                                    + " bytes per query: ask for fewer traces, fewer"
                                    + " spans of each, or fewer series"));
        }
        if (!answers.tryAcquire(query.tenantName(), bytes - held)) {
            throw failed(
                    new QueueFullException(
                            "the answers of other queries use all memory that is available to this"
                                    + " tenant: try again later, or ask for less"));
        }
        held = bytes;
    }

    private RuntimeException failed(RuntimeException cause) {
        failure = cause;
        return cause;
    }

    /** What was done so far. */
    QueryWork work() {
        QueryRun.Progress all = running == null ? ended : plus(ended, running.progress());
        TreeSet<String> unreadable = new TreeSet<>(missing);
        sources.forEach(s -> unreadable.addAll(s.missing()));
        unreadable.addAll(all.work().unreadable());
        return new QueryWork(
                all.jobs(),
                all.completedJobs(),
                sources.stream().mapToInt(s -> s.blocks().size()).sum(),
                sources.stream()
                        .flatMap(s -> s.blocks().stream())
                        .mapToLong(meta -> meta.size())
                        .sum(),
                all.work().withUnreadable(List.copyOf(unreadable)));
    }

    /** In one form or another the answer is in memory until the client has it. */
    private static void giveBack(QueryContext query, AnswerMemory answers, long bytes) {
        String tenant = query.tenantName();
        query.answered().whenComplete((done, failed) -> answers.release(tenant, bytes));
    }

    @Override
    public void close() {
        try {
            QueryWork work = work();
            query.explanation().ended(query, work);
            journal.ended(query, work, retried, failure);
        } finally {
            closeSources();
            giveBack(query, answers, held);
            admission.close();
        }
    }
}
