package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.jobs.JobFailureKind;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TableVisitor;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.Task;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** What a querier says of jobs that it could not do. */
final class JobExecutionTest {

    private static final JobMessage JOB =
            JobCodec.encode(
                    new Job(
                            new TenantId("t"),
                            new Task.FindTraces(List.of()),
                            new Scope.Places(List.of(), List.of())));

    private static final JobControl CONTROL = new PatientControl();

    private static JobFailureKind failure(JobMessage job, Throwable thrown) {
        RecentJobOutcome.Builder outcome =
                new JobExecution(1 << 20)
                        .run(
                                job,
                                CONTROL,
                                (decoded, control) -> {
                                    if (thrown instanceof Error e) {
                                        throw e;
                                    }
                                    throw (RuntimeException) thrown;
                                });
        return outcome.getFailed().getKind();
    }

    private static BlockMeta blockOf(String tenant) {
        return new BlockMeta(
                "vParquet5",
                new UUID(0, 1),
                tenant,
                Instant.EPOCH,
                Instant.EPOCH,
                1,
                1,
                0,
                3,
                1,
                1,
                List.of(),
                1);
    }

    @Test
    void aTaskOfAnotherVersionIsRefusedInPlainWords() {
        RecentJobOutcome.Builder outcome =
                new JobExecution(1 << 20)
                        .run(JOB.toBuilder().clearTask().build(), CONTROL, (job, control) -> null);

        assertThat(outcome.getFailed().getMessage())
                .contains("previous release")
                .doesNotContain("Exception");
    }

    @Test
    void aJobKeepsItsStripes() {
        BlockMeta meta = blockOf("t");
        for (Stripes stripes : List.of(new Stripes(0, 1), new Stripes(4, 6), Stripes.ALL)) {
            Scope scope = new Scope.StoredBlock(meta, 1, 2, stripes);
            Job job = new Job(new TenantId("t"), new Task.FindTraces(List.of()), scope);
            assertThat(JobCodec.decode(JobCodec.encode(job)).scope()).isEqualTo(scope);
        }
    }

    @Test
    void aJobOnSplitTracesKeepsTheTenantOfEachBlock() {
        List<SourceSlice> shares =
                List.of(
                        SourceSlice.of(new TenantId("a"), blockOf("a")),
                        SourceSlice.of(new TenantId("b"), blockOf("b")));
        Job job =
                new Job(
                        new TenantId("a"),
                        new Task.FindSplit(2, 100, HashRange.ALL),
                        new Scope.Shares(shares));

        assertThat(JobCodec.decode(JobCodec.encode(job)).scope()).isEqualTo(job.scope());
    }

    @Test
    void aSearchOfAnEarlierFrontendWantsOnlyTheTracesThatItNames() {
        TraceId named = new TraceId(0, 1);
        SearchTask all =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery("{ }"),
                        new SearchTask.Limits(1, 10, 1, 1, 1 << 20));
        Job job = new Job(new TenantId("t"), all, new Scope.Places(List.of(), List.of()));
        JobMessage.Builder message = JobCodec.encode(job).toBuilder();
        message.getSearchBuilder().addIds(ByteString.copyFrom(named.toBytes()));

        SearchTask decoded = (SearchTask) JobCodec.decode(message.build()).task();

        TableVisitor<?> visitor = decoded.begin(CONTROL, () -> TraceIds.NONE);
        assertThat(visitor.wants(named, 5, 1)).isTrue();
        assertThat(visitor.wants(new TraceId(0, 2), 5, 1)).isFalse();
    }

    @Test
    void aJobForTagNamesSaysWhetherItUsesIndexes() {
        for (boolean usesIndex : List.of(true, false)) {
            TagNamesTask task =
                    new TagNamesTask(
                            Set.of(AttributeScope.SPAN), SpanFilter.ALL, 0, 0, 1, 2, usesIndex);
            Job job = new Job(new TenantId("t"), task, new Scope.Places(List.of(), List.of()));
            TagNamesTask decoded = (TagNamesTask) JobCodec.decode(JobCodec.encode(job)).task();
            assertThat(decoded.usesIndex()).isEqualTo(usesIndex);
        }
    }

    @Test
    void whatIsTheFaultOfTheQuerierAnotherOneMayDo() {
        assertThat(failure(JOB, new OutOfMemoryError())).isEqualTo(JobFailureKind.LOST);
        assertThat(failure(JobMessage.getDefaultInstance(), new AssertionError("not reached")))
                .isEqualTo(JobFailureKind.LOST);
    }

    @Test
    void whatIsTheFaultOfTheJobFailsEverywhere() {
        assertThat(failure(JOB, new IllegalStateException("a bug")))
                .isEqualTo(JobFailureKind.INTERNAL);
    }
}
