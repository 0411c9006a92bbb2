package io.tempo.querier.frontend;

import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.querier.frontend.QueryFrontend.TagAnswer;
import io.tempo.querier.frontend.index.BlockSelection;
import io.tempo.querier.frontend.index.IndexedTags;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.Task;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Collects tag names or values, in order, since a limit keeps those that were seen first.
 *
 * @param <C> the collection
 * @param add adds the answer of a job to it
 * @param bytes gives its heap bytes
 * @param full tells whether it has reached a limit
 * @param again makes an empty merger whose jobs read only blocks
 */
record TagMerger<C>(
        Task.OfTables<?> task,
        C found,
        Indexed indexed,
        Consumer<JobResult> add,
        LongSupplier bytes,
        BooleanSupplier full,
        Supplier<TagMerger<C>> again)
        implements Merger {

    /** Jobs to begin with; they may reach the limit. */
    private static final int FIRST_JOBS = 4;

    /** Adds what indexes have, and takes those row groups out of the selection. */
    @FunctionalInterface
    interface Indexed {
        void collect(BlockSelection selection) throws InterruptedException;
    }

    /** Asks the indexes, and scans what they cannot answer. */
    TagAnswer<C> answer(QuerySession session, PartialAnswers<TagAnswer<C>> partial)
            throws InterruptedException {
        // The tenant's limits bound the answer, and an operator may have lifted them.
        session.allowLargeAnswer();
        BlockSelection selection = session.select(task);
        indexed.collect(selection);
        boolean usesFlatTables =
                task.flatQuery().isPresent()
                        && session.blocks().stream().anyMatch(selection::isIndexed);
        if (!selection.hasAnswers() && !usesFlatTables) {
            return scan(session, selection, partial);
        }
        TagAnswer<C> answer = scan(session, selection, PartialAnswers.unwanted());
        // An answer that is cut has the newest tags, in an order that only a scan knows.
        return full.getAsBoolean()
                ? again.get().scan(session, session.select(task), partial)
                : answer;
    }

    private TagAnswer<C> scan(
            QuerySession session, BlockSelection selection, PartialAnswers<TagAnswer<C>> partial)
            throws InterruptedException {
        Supplier<TagAnswer<C>> soFar = () -> new TagAnswer<>(found, session.work());
        session.hold(memoryBytes());
        session.run(task, session.jobs(task, selection), this, _ -> partial.changed(soFar));
        return soFar.get();
    }

    @Override
    public void merge(PlannedJob job, JobResult result) {
        add.accept(result);
    }

    @Override
    public long memoryBytes() {
        return bytes.getAsLong();
    }

    @Override
    public boolean needs(PlannedJob job) {
        return !full.getAsBoolean();
    }

    @Override
    public RampUp rampUp(List<PlannedJob> jobs) {
        return RampUp.ofStored(FIRST_JOBS, () -> full.getAsBoolean() ? 1 : 0);
    }

    static TagMerger<TagNames> of(TagNamesTask task) {
        TagNames names = task.collector();
        return new TagMerger<>(
                task,
                names,
                selection -> IndexedTags.collect(selection, task.filter(), names),
                result -> names.addAll(task.answerOf(result).names()),
                names::memoryBytes,
                names::isFull,
                () -> of(task));
    }

    static TagMerger<TagValues> of(TagValuesTask task) {
        TagValues values = task.collector();
        return new TagMerger<>(
                task,
                values,
                selection -> IndexedTags.collect(selection, task.filter(), values),
                result -> values.addAll(task.answerOf(result).values()),
                values::memoryBytes,
                values::isFull,
                () -> of(task.flatQuery().isPresent() ? task.withoutIndex() : task));
    }
}
