package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.Resources;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;

import io.tempo.core.jobs.JobDone;
import io.tempo.core.jobs.JobFailureKind;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.PartitionMessage;
import io.tempo.core.jobs.RecentJob;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.querier.facts.CountTraces;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactQueryCodec;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.FactResultCodec;
import io.tempo.querier.facts.FindSpansWithoutFacts;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.FactTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobFeature;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWork;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.remote.v08.LegacyFacts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;

/** The messages of the diagnosis, which consecutive releases must both understand. */
final class FactWireTest {

    private static final String OF_08 = "rows-0.8.csv";

    private static ByteString bytes(String base64) {
        return ByteString.copyFrom(Base64.getDecoder().decode(base64));
    }

    private static JobMessage.Builder job() {
        return JobMessage.newBuilder()
                .setTenant("t")
                .setPartition(PartitionMessage.getDefaultInstance());
    }

    private static FactQuery queryOf(Job job) {
        return ((FactTask) job.task()).query();
    }

    private static JobResult resultOf(FactResult facts) {
        return new JobResult(new Answer.Rows(facts), JobWork.NONE);
    }

    /** The order of a hash map's entries differs between processes, so the bytes are sorted. */
    private static byte[] sorted(ByteString bytes) {
        byte[] sorted = bytes.toByteArray();
        Arrays.sort(sorted);
        return sorted;
    }

    @ParameterizedTest(name = "{0}")
    @CsvFileSource(resources = OF_08)
    void theBytesOfVersion08PassThroughTheMessages(
            String name, int listed, int fragments, int withErrors, String query, String result) {
        JobMessage old = job().setRows(bytes(query)).build();
        Job job = JobCodec.decode(JobCodec.encode(JobCodec.decode(old)));
        assertThat(queryOf(job).getClass().getSimpleName()).isEqualTo(name);
        assertThat(sorted(LegacyFacts.encodeFor(Set.of(), JobCodec.encode(job)).getRows()))
                .isEqualTo(sorted(old.getRows()));
        if (queryOf(job) instanceof CountTraces count) {
            assertThat(count.window()).isEqualTo(new ReadWindow(1000, 1100, 60, 1, false));
            assertThat(count.tests()).containsExactly("{ name = `charge` }", "{ status = error }");
        }

        JobResult ofOld =
                AnswerCodec.decode(JobDone.newBuilder().setRows(bytes(result)).build(), job);
        JobResult sent = AnswerCodec.decode(AnswerCodec.encode(ofOld, job).build(), job);
        FactResult facts = ((Answer.Rows) sent.answer()).rows();
        assertThat(facts.list().rows()).isEqualTo(listed);
        assertThat(facts.fragments().size()).isEqualTo(fragments);
        assertThat(facts.errors().traces()).isEqualTo(withErrors);

        JobDone toOld =
                new JobExecution(1 << 20).run(old, new PatientControl(), (_, _) -> sent).getDone();
        assertThat(sorted(toOld.getRows())).isEqualTo(sorted(bytes(result)));
    }

    @ParameterizedTest(name = "{0}")
    @CsvFileSource(resources = OF_08)
    void unknownFieldsAreIgnoredAtEveryLevel(
            String name, int listed, int fragments, int withErrors, String query, String result)
            throws IOException {
        RowsMessages.Query asked = LegacyFacts.readQuery(bytes(query));
        FactQuery known = FactQueryCodec.decode(asked);
        RowsMessages.Query later =
                RowsMessages.Query.parseFrom(withUnknownFields(asked).toByteString());
        assertThat(FactQueryCodec.encode(FactQueryCodec.decode(later)))
                .isEqualTo(FactQueryCodec.encode(known));

        RowsMessages.Result answered =
                FactResultCodec.encode(known, LegacyFacts.readResult(bytes(result)));
        FactResult facts =
                FactResultCodec.decode(
                        RowsMessages.Result.parseFrom(withUnknownFields(answered).toByteString()));
        assertThat(sorted(LegacyFacts.writeResult(facts))).isEqualTo(sorted(bytes(result)));
    }

    private static Message withUnknownFields(Message message) {
        Message.Builder changed = message.toBuilder();
        message.getAllFields()
                .forEach(
                        (field, value) -> {
                            if (value instanceof Message inner
                                    && !inner.getDescriptorForType()
                                            .getName()
                                            .equals("TraceCause")) {
                                changed.setField(field, withUnknownFields(inner));
                            } else if (value instanceof List<?> list
                                    && list.getFirst() instanceof Message) {
                                changed.setField(
                                        field,
                                        list.stream()
                                                .map(one -> withUnknownFields((Message) one))
                                                .toList());
                            }
                        });
        UnknownFieldSet.Field extra = UnknownFieldSet.Field.newBuilder().addVarint(7).build();
        return changed.setUnknownFields(UnknownFieldSet.newBuilder().addField(999, extra).build())
                .build();
    }

    @ParameterizedTest(name = "{0}")
    @CsvFileSource(resources = OF_08)
    void damagedBytesOfVersion08AreRefused(
            String name, int listed, int fragments, int withErrors, String query, String result) {
        Random random = new Random(name.hashCode());
        for (int i = 0; i < 20; i++) {
            ByteString cutQuery = bytes(query).substring(0, random.nextInt(bytes(query).size()));
            ByteString cutResult = bytes(result).substring(0, random.nextInt(bytes(result).size()));
            assertThatThrownBy(() -> LegacyFacts.readQuery(cutQuery))
                    .isInstanceOf(IOException.class);
            assertThatThrownBy(() -> LegacyFacts.readResult(cutResult))
                    .isInstanceOf(IOException.class);
        }
    }

    /** The next release reads these fields. New ones may be added to the file, but none changed. */
    @Test
    void releasedFieldsKeepTheirNumbersAndTypes() throws IOException {
        List<String> fields = new ArrayList<>();
        RowsMessages.getDescriptor()
                .getMessageTypes()
                .forEach(message -> addFields(message, fields));
        assertThat(fields)
                .containsAll(
                        Resources.readLines(
                                getClass().getResource("rows-fields.txt"), StandardCharsets.UTF_8));
        assertThat(JobFeature.toMask(Set.of(JobFeature.ROWS_MESSAGES, JobFeature.RANGE_JOINS)))
                .isEqualTo(0b11);
    }

    private static void addFields(Descriptors.Descriptor message, List<String> fields) {
        for (Descriptors.FieldDescriptor field : message.getFields()) {
            String type = field.getType() + (field.isRepeated() ? "[]" : "");
            fields.add(
                    "%s.%s %d %s"
                            .formatted(
                                    message.getName(), field.getName(), field.getNumber(), type));
        }
        message.getNestedTypes().forEach(nested -> addFields(nested, fields));
    }

    @Test
    void aQueryOfALaterReleaseGoesToAnotherQuerier() {
        JobMessage later =
                job().setRowsQuery(
                                (RowsMessages.Query)
                                        withUnknownFields(RowsMessages.Query.getDefaultInstance()))
                        .build();
        RecentJobOutcome.Builder outcome =
                new JobExecution(1 << 20)
                        .run(
                                later,
                                new PatientControl(),
                                (_, _) -> resultOf(new FactResult.Builder().build()));
        assertThat(outcome.getFailed().getKind()).isEqualTo(JobFailureKind.LOST);
        assertThat(outcome.getFailed().getMessage()).contains("unknown to this version");
    }

    @Test
    void aLiveStoreGetsTheFormOfItsVersionThroughAnUpgradeAndBack() throws Exception {
        RecentJob job =
                RecentJob.newBuilder()
                        .setJob(
                                job().setRowsQuery(
                                                FactQueryCodec.encode(new FindSpansWithoutFacts())))
                        .build();
        List<String> received = new ArrayList<>();
        for (boolean isOld : List.of(true, true, false, false, true)) {
            Function<RecentJob, ListenableFuture<RecentJobOutcome>> liveStore =
                    sent -> {
                        received.add(
                                (sent.getJob().hasRows() ? "old" : "new")
                                        + " to "
                                        + (isOld ? "old" : "new"));
                        RecentJobOutcome.Builder outcome =
                                isOld && !sent.getJob().hasRows()
                                        ? JobExecution.failure(
                                                JobFailureKind.LOST, "its task is unknown")
                                        : RecentJobOutcome.newBuilder()
                                                .setDone(JobDone.getDefaultInstance());
                        return Futures.immediateFuture(
                                outcome.setFeatures(isOld ? 0 : JobFeature.toMask(JobFeature.ALL))
                                        .build());
                    };
            assertThat(LegacyFacts.call("upgraded:9095", job, liveStore).get().hasDone()).isTrue();
        }
        assertThat(received)
                .containsExactly(
                        "new to old",
                        "old to old",
                        "old to old",
                        "old to new",
                        "new to new",
                        "new to old",
                        "old to old");
    }
}
