package io.tempo.querier.frontend;

import io.tempo.core.search.Caveats;
import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.querier.frontend.index.BlockSelection;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.Task;
import io.tempo.querier.plan.Coverage;
import io.tempo.querier.plan.ReadPlanner;
import io.tempo.querier.plan.TraceQlPlan;

import java.util.List;
import java.util.function.Supplier;

/**
 * Collects tag names or values from the results of jobs. It merges them in a fixed order, because
 * only the first ones are kept if there is a limit.
 *
 * @param <C> the type that collects the names or values
 */
abstract class TagMerger<C> implements ResultMerger {

    /** Jobs to begin with; they may reach the limit. */
    private static final int FIRST_JOBS = 4;

    final C found;
    private final Task.OfTables<?> task;

    private TagMerger(Task.OfTables<?> task, C found) {
        this.task = task;
        this.found = found;
    }

    abstract void add(Answer tags);

    /** All tags so far. */
    abstract Answer known();

    abstract boolean isFull();

    /** Whether the tenant's limit of bytes, and not the request's limit, has filled the list. */
    abstract boolean isCut();

    /** An empty merger whose jobs read only blocks. */
    abstract TagMerger<C> again();

    /**
     * Asks the indexes, and scans what they cannot answer. If that exceeds the budget, the response
     * is marked as limited.
     */
    static <C> QueryFrontend.TagAnswer<C> answer(
            QuerySession session,
            TagMerger<C> tags,
            ReadPlanner planner,
            PartialResultListener<QueryFrontend.TagAnswer<C>> partial)
            throws InterruptedException {
        TagMerger<C> done = collect(session, tags, planner, partial);
        if (done.isCut()) {
            session.leftOut(
                    0,
                    "the list has reached max_bytes_per_tag_values_query: use a filter or a shorter"
                            + " range to get the rest");
        } else if (done.isFull()) {
            session.note(Caveats.LIMIT_REACHED);
        }
        return new QueryFrontend.TagAnswer<>(done.found, session.work());
    }

    private static <C> TagMerger<C> collect(
            QuerySession session,
            TagMerger<C> tags,
            ReadPlanner planner,
            PartialResultListener<QueryFrontend.TagAnswer<C>> partial)
            throws InterruptedException {
        // The tenant's limits bound the answer, and an operator may have lifted them.
        session.allowLargeAnswer();
        BlockSelection selection = session.selector().all(session.blocks(), tags.task);
        // With a filter, an index can only exclude row groups, which scans of local blocks do
        // anyway.
        boolean listsAllNames =
                tags.task instanceof TagNamesTask names && names.filter() == SpanFilter.ALL;
        BlockSelection local =
                session.selector()
                        .allLocal(listsAllNames ? session.recent() : List.of(), tags.task);
        session.selector().addTags(List.of(selection, local), tags.task, tags::add, tags::known);
        boolean usesFlatTables =
                tags.task.flatQuery().isPresent()
                        && session.blocks().stream().anyMatch(selection::isIndexed);
        List<PlannedJob> jobs =
                session.jobs(tags.task, selection).stream()
                        .filter(job -> job.job().scope().block().map(local::isScanned).orElse(true))
                        .toList();
        if (!selection.hasAnswers() && !local.hasAnswers() && !usesFlatTables) {
            return tags.scan(session, jobs, planner, partial);
        }
        if (!tags.scan(session, jobs, planner, PartialResultListener.unwanted()).isFull()) {
            return tags;
        }
        // An answer that is cut has the newest tags, in an order that only a scan knows.
        TagMerger<C> again = tags.again();
        List<PlannedJob> all = session.jobs(again.task, session.select(tags.task));
        return planner.tags(all).coverage() instanceof Coverage.Complete
                ? again.scan(session, all, planner, partial)
                : tags;
    }

    private TagMerger<C> scan(
            QuerySession session,
            List<PlannedJob> jobs,
            ReadPlanner planner,
            PartialResultListener<QueryFrontend.TagAnswer<C>> partial)
            throws InterruptedException {

        Supplier<QueryFrontend.TagAnswer<C>> soFar =
                () -> new QueryFrontend.TagAnswer<>(found, session.work());
        session.hold(memoryBytes());
        TraceQlPlan plan = planner.tags(jobs);
        session.query().explanation().planned(plan);
        session.run(task, plan.scans(), this, _ -> partial.changed(soFar));
        plan.coverage()
                .warning()
                .filter(_ -> !isFull())
                .ifPresent(warning -> session.leftOut(jobs.size() - plan.scans().size(), warning));
        return this;
    }

    @Override
    public void merge(PlannedJob job, JobResult result) {
        add(result.answer());
    }

    @Override
    public boolean needs(PlannedJob job) {
        return !isFull();
    }

    @Override
    public JobRampUp rampUp(List<PlannedJob> jobs) {
        return JobRampUp.ofStored(FIRST_JOBS, () -> isFull() ? 1 : 0);
    }

    static TagMerger<TagNames> of(TagNamesTask task) {
        return new TagMerger<>(task, task.collector()) {
            @Override
            TagMerger<TagNames> again() {
                return of(task);
            }

            @Override
            Answer known() {
                return new Answer.Names(found.names());
            }

            @Override
            boolean isFull() {
                return found.isFull();
            }

            @Override
            boolean isCut() {
                return found.isCut();
            }

            @Override
            void add(Answer tags) {
                found.addAll(((Answer.Names) tags).names());
            }

            @Override
            public long memoryBytes() {
                return found.memoryBytes();
            }
        };
    }

    static TagMerger<TagValues> of(TagValuesTask task) {
        return new TagMerger<>(task, task.collector()) {
            @Override
            TagMerger<TagValues> again() {
                return of(task.flatQuery().isPresent() ? task.withoutIndex() : task);
            }

            @Override
            Answer known() {
                return new Answer.Values(found.values());
            }

            @Override
            boolean isFull() {
                return found.isFull();
            }

            @Override
            boolean isCut() {
                return found.isCut();
            }

            @Override
            void add(Answer tags) {
                found.addAll(((Answer.Values) tags).values());
            }

            @Override
            public long memoryBytes() {
                return found.memoryBytes();
            }
        };
    }
}
