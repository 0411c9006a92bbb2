package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;

import io.tempo.core.jobs.JobDone;
import io.tempo.core.jobs.JobFailureKind;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.PartitionMessage;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.querier.facts.CountTraces;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactQueryCodec;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.FactResultCodec;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PatientControl;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** The messages of the diagnosis, which consecutive releases must both understand. */
final class FactWireTest {

    private static final String RELEASED = "rows-0.13.csv";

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
        return new JobResult(new FactTask.Result(facts), JobWorkStats.NONE);
    }

    /** The order of a hash map's entries differs between processes, so the bytes are sorted. */
    private static byte[] sorted(ByteString bytes) {
        byte[] sorted = bytes.toByteArray();
        Arrays.sort(sorted);
        return sorted;
    }

    @ParameterizedTest(name = "{0}")
    @CsvFileSource(resources = RELEASED)
    void messagesOfVersion013AreReadAndWrittenUnchanged(
            String name, int listed, int fragments, int withErrors, String query, String result)
            throws IOException {
        Job job =
                JobCodec.decode(
                        job().setRowsQuery(RowsMessages.Query.parseFrom(bytes(query))).build());
        assertThat(queryOf(job).getClass().getSimpleName()).isEqualTo(name);
        assertThat(sorted(JobCodec.encode(job).getRowsQuery().toByteString()))
                .isEqualTo(sorted(bytes(query)));
        if (queryOf(job) instanceof CountTraces count) {
            assertThat(count.window())
                    .isEqualTo(new ReadWindow(1000, 1100, 60, 1, ReadWindow.Content.ALL));
            assertThat(count.tests()).containsExactly("{ name = `charge` }", "{ status = error }");
        }

        JobResult sent =
                AnswerCodec.decode(
                        JobDone.newBuilder()
                                .setRowsResult(RowsMessages.Result.parseFrom(bytes(result)))
                                .build(),
                        job);
        FactResult facts = ((FactTask.Result) sent.answer()).rows();
        assertThat(facts.list().rows()).isEqualTo(listed);
        assertThat(facts.fragments().size()).isEqualTo(fragments);
        assertThat(facts.errors().traces()).isEqualTo(withErrors);

        assertThat(sorted(AnswerCodec.encode(sent, job).getRowsResult().toByteString()))
                .isEqualTo(sorted(bytes(result)));
    }

    @ParameterizedTest(name = "{0}")
    @CsvFileSource(resources = RELEASED)
    void unknownFieldsAreIgnoredAtEveryLevel(
            String name, int listed, int fragments, int withErrors, String query, String result)
            throws IOException {
        RowsMessages.Query asked = RowsMessages.Query.parseFrom(bytes(query));
        FactQuery known = FactQueryCodec.decode(asked);
        RowsMessages.Query later =
                RowsMessages.Query.parseFrom(withUnknownFields(asked).toByteString());
        assertThat(FactQueryCodec.encode(FactQueryCodec.decode(later)))
                .isEqualTo(FactQueryCodec.encode(known));

        RowsMessages.Result answered = RowsMessages.Result.parseFrom(bytes(result));
        FactResult facts =
                FactResultCodec.decode(
                        RowsMessages.Result.parseFrom(withUnknownFields(answered).toByteString()));
        assertThat(sorted(FactResultCodec.encode(known, facts).toByteString()))
                .isEqualTo(sorted(bytes(result)));
    }

    private static Message withUnknownFields(Message message) {
        Message.Builder changed = message.toBuilder();
        message.getAllFields()
                .forEach((field, value) -> {
                    if (value instanceof Message inner
                            && !inner.getDescriptorForType().getName().equals("TraceCause")) {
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
        assertThat(outcome.getFailed().getMessage()).contains("; upgrade this");
    }
}
