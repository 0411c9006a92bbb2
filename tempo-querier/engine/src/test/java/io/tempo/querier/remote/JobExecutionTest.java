package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.jobs.JobDone;
import io.tempo.core.jobs.JobFailureKind;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.SpanFilter;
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
                    new Job.Lookup(
                            new TenantId("t"),
                            new Task.FindTraces(List.of()),
                            new JobScope.Places(List.of(), List.of())));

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
    void aTaskThatDoesNotFitItsScopeIsRefused() {
        JobScope block = new JobScope.StoredBlock(blockOf("t"), 0, 1);
        JobMessage scan =
                JobCodec.encode(
                        new Job.Scan(new TenantId("t"), FrontendKit.search("{ }", 1), block));
        JobMessage lookup = scan.toBuilder().setFind(JOB.getFind()).build();

        RecentJobOutcome.Builder outcome =
                new JobExecution(1 << 20).run(lookup, CONTROL, (job, control) -> null);

        assertThat(outcome.getFailed().getMessage())
                .contains("does not fit its scope", "StoredBlock");
    }

    @Test
    void aJobKeepsItsStripes() {
        BlockMeta meta = blockOf("t");
        for (Stripes stripes : List.of(new Stripes(0, 1), new Stripes(4, 6), Stripes.ALL)) {
            JobScope scope = new JobScope.StoredBlock(meta, 1, 2, stripes);
            Job job = new Job.Scan(new TenantId("t"), FrontendKit.search("{ }", 1), scope);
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
                new Job.FindSplit(
                        new TenantId("a"),
                        new Task.FindSplit(2, 100, HashRange.ALL),
                        new JobScope.Shares(shares));

        assertThat(JobCodec.decode(JobCodec.encode(job)).scope()).isEqualTo(job.scope());
    }

    @Test
    void jobsOfOldReleasesAreRefused() {
        SearchTask all =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery("{ }"),
                        new SearchTask.Limits(1, 10, 1, 1, 1 << 20));
        Job job = new Job.Scan(new TenantId("t"), all, new JobScope.Places(List.of(), List.of()));
        JobMessage.Builder oldFacts =
                JobCodec.encode(job).toBuilder().clearSearch().setUnknownFields(bytesInField(41));

        assertThatThrownBy(() -> JobCodec.decode(oldFacts.build()))
                .hasMessageContaining("expected a sender of this or the previous release");
    }

    private static UnknownFieldSet bytesInField(int number) {
        ByteString bytes = ByteString.copyFrom(new byte[16]);
        return UnknownFieldSet.newBuilder()
                .addField(
                        number,
                        UnknownFieldSet.Field.newBuilder().addLengthDelimited(bytes).build())
                .build();
    }

    @Test
    void aResultWithoutAllBitsOfTheProtocolIsRefused() {
        RecentJobOutcome.Builder outcome =
                RecentJobOutcome.newBuilder()
                        .setDone(JobDone.getDefaultInstance())
                        .setProtocol(0x103);

        assertThat(JobExecution.checkProtocol(outcome.build()).getFailed().getMessage())
                .isEqualTo("it runs a release that is too old; upgrade one release at a time");
        outcome.setProtocol(0x303);
        assertThat(JobExecution.checkProtocol(outcome.build()).hasDone()).isTrue();
    }

    /** Without these, version 0.13 would refuse the message. */
    @Test
    void messagesKeepTheFieldsThatVersion013Checks() {
        Job job = seriesJob();
        JobMessage message = JobCodec.encode(job);
        JobResult result =
                new JobResult(
                        new Answer.Series(((SeriesTask) job.task()).plan().empty()),
                        JobWorkStats.NONE);

        JobDone done = new JobExecution(1 << 20).run(message, CONTROL, (_, _) -> result).getDone();

        assertThat(message.getSeries().getEncoding()).isEqualTo(4);
        assertThat(done.getSeries().byteAt(0)).isEqualTo((byte) 4);
        assertThat(JobExecution.PROTOCOL).isEqualTo(0b11_0000_0011);
    }

    private static Job seriesJob() {
        return new Job.Scan(
                new TenantId("t"),
                new SeriesTask(
                        "{ } | rate()",
                        new MetricsRequest(TimeAxis.instant(1, 10), true, 0, 1 << 20)),
                new JobScope.Partitions(List.of(3, 4), ExcludedStoredBlocks.NONE));
    }

    @Test
    void aJobForTagNamesSaysWhetherItUsesIndexes() {
        for (boolean usesIndex : List.of(true, false)) {
            TagNamesTask task =
                    new TagNamesTask(
                            Set.of(AttributeScope.SPAN), SpanFilter.ALL, 0, 0, 1, 2, usesIndex);
            Job job =
                    new Job.Scan(
                            new TenantId("t"), task, new JobScope.Places(List.of(), List.of()));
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
